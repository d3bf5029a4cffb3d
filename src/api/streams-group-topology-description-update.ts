/**
 * StreamsGroupTopologyDescriptionUpdate, version 0: refused, as in Apache Kafka without a plug-in
 * for descriptions.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';
import { buildErrorResponse } from './refusals/table.ts';

const NO_PLUGIN_MESSAGE = 'The broker has no streams group topology description plugin configured.';

export const streamsGroupTopologyDescriptionUpdate: Handler<
  'streamsGroupTopologyDescriptionUpdate'
> = (request, { apiVersion }) =>
  buildErrorResponse(
    'streamsGroupTopologyDescriptionUpdate',
    request,
    ErrorCode.UNSUPPORTED_VERSION,
    apiVersion,
    NO_PLUGIN_MESSAGE,
  );
