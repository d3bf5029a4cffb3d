/**
 * A broker's loggers, and validation of changes to their levels (KIP-412). The levels are not part
 * of the metadata: each broker has its own levels, and loses them when it stops. This file only
 * decides whether a change is valid.
 */
import { parseJavaInt } from '../basics/java-int.ts';
import { ConfigOperation } from '../wire/config-resource.ts';
import type { Request } from '../wire/message-types.ts';
import {
  type ApiError,
  createInvalidConfigError,
  createInvalidRequestError,
} from '../wire/api-error.ts';
import { isLoggerName, ROOT_LOGGER } from './logger-names.ts';

/** Logger levels, from least to most verbose. */
export const LOGGER_LEVELS = ['FATAL', 'ERROR', 'WARN', 'INFO', 'DEBUG', 'TRACE'] as const;
export type LoggerLevel = (typeof LOGGER_LEVELS)[number];

export const isLoggerLevel = (text: string | null): text is LoggerLevel =>
  (LOGGER_LEVELS as readonly (string | null)[]).includes(text);

type LevelChange = Request<'incrementalAlterConfigs'>['resources'][number]['configs'][number];

const { SET, DELETE, APPEND, SUBTRACT } = ConfigOperation;

const FORBIDDEN_OPERATION_NAMES: ReadonlyMap<number, string> = new Map([
  [APPEND, 'APPEND operation'],
  [SUBTRACT, 'SUBTRACT operation'],
]);

export function validateLoggerLevelChanges(
  resourceName: string,
  changes: readonly LevelChange[],
  nodeId: number,
): ApiError | null {
  const requestedNodeId = parseJavaInt(resourceName);
  if (requestedNodeId === undefined) {
    return createInvalidRequestError(`Node id must be an integer, but it is: ${resourceName}`);
  }
  if (requestedNodeId !== nodeId) {
    return createInvalidRequestError(
      `Unexpected node id. Expected ${nodeId}, but received ${requestedNodeId}`,
    );
  }

  for (const change of changes) {
    const error = validateLevelChange(change);
    if (error !== null) return error;
  }
  return null;
}

function validateLevelChange({ name, configOperation, value }: LevelChange): ApiError | null {
  if (configOperation !== SET && configOperation !== DELETE) {
    const operation =
      FORBIDDEN_OPERATION_NAMES.get(configOperation) ?? `Unknown operation type ${configOperation}`;
    return createInvalidRequestError(`${operation} is not allowed for the BROKER_LOGGER resource`);
  }

  if (!isLoggerName(name)) return createInvalidConfigError(`Logger ${name} does not exist!`);
  if (configOperation === DELETE) {
    return name === ROOT_LOGGER
      ? createInvalidRequestError('Removing the log level of the root logger is not allowed')
      : null;
  }

  if (isLoggerLevel(value)) return null;
  const validLevels = [...LOGGER_LEVELS].sort().join(', ');
  return createInvalidConfigError(
    `Cannot set the log level of ${name} to ${value} as it is not a supported log level. Valid log levels are ${validLevels}`,
  );
}
