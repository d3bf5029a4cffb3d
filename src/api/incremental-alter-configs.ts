/**
 * IncrementalAlterConfigs, versions 0 and 1 (KIP-339): sets and deletes configs, and adds and
 * removes items of list configs.
 *
 * - Resources are topics, groups, client metrics subscriptions and this broker. An empty broker
 *   name stands for all brokers. The changes of one resource succeed or fail together.
 * - Changed log levels (BROKER_LOGGER, KIP-412) are in force when the response is sent, and are
 *   lost when the process ends.
 * - If a plug-in validates a broker config in Apache Kafka, only the type of its value is checked
 *   here.
 */
import { ConfigOperation, ConfigResourceType } from '../wire/config-resource.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';

export const incrementalAlterConfigs: Handler<'incrementalAlterConfigs'> = async (
  request,
  context,
) => {
  const { controller, loggers } = context;
  const responses = await controller.submit('incrementalAlterConfigs', request, context);
  if (request.validateOnly) return { throttleTimeMs: 0, responses };

  for (const [i, { resourceType, configs }] of request.resources.entries()) {
    if (resourceType !== ConfigResourceType.BROKER_LOGGER) continue;
    if (responses[i]?.errorCode !== ErrorCode.NONE) continue;

    // DELETE resets the level, whatever value the request has.
    for (const { name, configOperation, value } of configs) {
      loggers.setLevel(name, configOperation === ConfigOperation.DELETE ? null : value);
    }
  }

  return { throttleTimeMs: 0, responses };
};
