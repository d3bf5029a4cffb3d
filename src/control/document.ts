/** The OpenAPI 3.1 document, computed from the table of operations. */
import { type TSchema, Type } from 'typebox';
import { toStrictSchema } from './validation.ts';
import { FAILURES_BY_CODE } from './failure.ts';
import type { Operation } from './operation.ts';
import { getOperationPath } from './routing.ts';

export interface OpenApiOptions {
  readonly version: string;
  readonly isCluster: boolean;
  /** Whether every request needs the token, not only requests that change something. */
  readonly isSecured: boolean;
}

const PROBLEM_SCHEMA = Type.Object({
  error: Type.Object({
    code: Type.Enum(Object.keys(FAILURES_BY_CODE)),
    message: Type.String({ description: 'What is wrong and how to fix it, for people to read' }),
    referral: Type.Optional(
      Type.Object({
        brokerId: Type.Integer({ description: 'The broker to ask' }),
        reason: Type.String(),
      }),
    ),
    sawNothing: Type.Optional(
      Type.Boolean({ description: 'A wait has seen no request of the awaited API' }),
    ),
    awaited: Type.Optional(Type.String({ description: 'The condition of a wait, in words' })),
    actualState: Type.Optional(Type.String({ description: 'What the wait has found instead' })),
    need: Type.Optional(
      Type.String({
        description: 'With `needs-blumfeld`: what the other Kafka lacks, such as `faults`',
      }),
    ),
  }),
  brokers: Type.Optional(
    Type.Array(Type.Unknown(), {
      description:
        'The result of each broker, if the operation succeeded on some brokers of a cluster',
    }),
  ),
});

const BROKER_PARAMETER = {
  name: 'broker',
  in: 'query',
  required: false,
  description: 'The id of the broker to use. Default: all brokers',
  schema: { type: 'integer' },
};

function buildApiDescription({ isSecured }: OpenApiOptions): string {
  const protectedRequests = isSecured ? 'All requests' : 'Requests that change something';
  return `Controls and inspects this broker. ${protectedRequests} need the token of the ready line, as a bearer token.
Responses are JSON. Streams are NDJSON: one JSON value per line. All errors have the same schema.
With the header \`Prefer: wait=2\`, a GET request waits at most 2 seconds for a node that does not respond. The header \`Blumfeld-Silent\` of the response then names the brokers that it has left out.`;
}

export function buildOpenApiDocument(
  operations: readonly Operation[],
  options: OpenApiOptions,
): object {
  const paths: Record<string, Record<string, object>> = {};
  for (const operation of operations) {
    const path = getOperationPath(operation);
    paths[path] = {
      ...paths[path],
      [operation.method.toLowerCase()]: describeOperation(operation, options),
    };
  }

  const failureResponses = Object.entries(FAILURES_BY_CODE).map(
    ([code, failure]) =>
      [code, { description: failure.description, content: PROBLEM_CONTENT }] as const,
  );

  return {
    openapi: '3.1.0',
    info: {
      title: 'Blumfeld',
      version: options.version,
      description: buildApiDescription(options),
    },
    servers: [{ url: '/' }],
    paths,
    components: {
      schemas: { Problem: PROBLEM_SCHEMA },
      responses: Object.fromEntries(failureResponses),
      securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
    },
  };
}

const PROBLEM_CONTENT = {
  'application/json': { schema: { $ref: '#/components/schemas/Problem' } },
};

function describeOperation(operation: Operation, { isCluster, isSecured }: OpenApiOptions): object {
  const { summary, description, isMutating, body, contentType, example } = operation;
  const requestContent = {
    schema: toStrictSchema(body),
    ...(example?.body === undefined ? {} : { example: example.body }),
  };
  const successResponse = {
    description: 'Done',
    content: { [contentType]: { schema: buildResponseSchema(operation, isCluster) } },
  };

  return {
    operationId: toOperationId(operation),
    summary,
    ...(description === undefined ? {} : { description }),
    ...(isMutating || isSecured ? { security: [{ token: [] }] } : {}),
    parameters: [
      ...describeParameters(operation),
      ...(isCluster && operation.runsOn !== 'wholeCluster' ? [BROKER_PARAMETER] : []),
    ],
    ...(body === undefined
      ? {}
      : { requestBody: { required: true, content: { 'application/json': requestContent } } }),
    responses: {
      200: successResponse,
      ...(operation.shouldRespondWith503 === undefined ? {} : { 503: successResponse }),
      default: { description: 'The operation failed', content: PROBLEM_CONTENT },
    },
  };
}

/**
 * The schema of the response. A cluster lists the responses of its brokers, unless the operation
 * merges them.
 */
function buildResponseSchema(
  { responseSchema, format, merge, runsOnOneBroker, runsOn, runAcrossBrokers }: Operation,
  isCluster: boolean,
): TSchema {
  if (isCluster && format === 'lines') {
    return Type.Intersect([responseSchema, Type.Object({ broker: Type.Optional(Type.Integer()) })]);
  }

  const hasSingleResponse =
    !isCluster ||
    runsOn === 'wholeCluster' ||
    runsOn === 'inspectionSource' ||
    runAcrossBrokers !== undefined ||
    merge !== undefined ||
    (runsOnOneBroker ?? false) !== false ||
    format === 'text';
  if (hasSingleResponse) return responseSchema;

  const error = Type.Optional(PROBLEM_SCHEMA.properties.error);
  const brokerResultSchema = Type.Object({
    broker: Type.Integer(),
    answer: Type.Optional(responseSchema),
    error,
  });
  return Type.Union([Type.Object({ brokers: Type.Array(brokerResultSchema) }), responseSchema]);
}

function describeParameters({ path, parameters = {}, example }: Operation): object[] {
  const examples: Readonly<Record<string, unknown>> = example?.parameters ?? {};
  const requiredNames = new Set(Type.Object(parameters).required);

  return Object.entries(parameters).map(([name, schema]) => {
    const { description, ...valueSchema } = schema as TSchema & { readonly description?: string };
    return {
      name,
      in: path.includes(`{${name}}`) ? 'path' : 'query',
      required: requiredNames.has(name),
      ...(description === undefined ? {} : { description }),
      schema: valueSchema,
      ...(examples[name] === undefined ? {} : { example: examples[name] }),
    };
  });
}

/**
 * Names an operation: `GET topics/{topic}/messages` is `getTopicsByTopicMessages`. Generated
 * clients use this name for their function.
 */
function toOperationId({ method, path }: Operation): string {
  const words = path.split(/[/-]/).filter((word) => word !== '');
  const nameParts = words
    .map((word) => word.replace(/^\{(.*)\}$/, (_, name: string) => `By${capitalize(name)}`))
    .map(capitalize);
  return method.toLowerCase() + nameParts.join('');
}

const capitalize = (word: string): string => word.charAt(0).toUpperCase() + word.slice(1);
