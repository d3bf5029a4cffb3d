/** Routes about the registry itself, its contexts and the associations of topics with subjects. */
import { contextNotEmptyError, RegistryError, subjectNotFoundError } from '../errors.ts';
import { hasVersions } from '../schemas/look-ups.ts';
import { buildKeyTombstones } from '../schemas/deletion.ts';
import { parseContextName, DEFAULT_CONTEXT, toContextPrefix } from '../subject.ts';
import type { RegistryRoute } from './route.ts';

/**
 * The release of Confluent's registry that has the same API. Tools request it to find out which
 * features they can use.
 */
const API_RELEASE = '8.1.0';
/**
 * The id of the registry cluster that `/v1/metadata/id` reports. It is the default group id of
 * Confluent's registry.
 */
const REGISTRY_GROUP_ID = 'schema-registry';

const ASSOCIATION_PATHS = [
  '/associations/resources/{resourceId}',
  '/associations/resources/{namespace}/{resource}',
  '/associations/subjects/{subject}',
];

export const SERVER_ROUTES: readonly RegistryRoute[] = [
  { method: 'GET', path: '/', handle: () => ({}) },
  { method: 'POST', path: '/', handle: () => ({}) },
  {
    method: 'GET',
    path: '/v1/metadata/id',
    async handle({ registry }) {
      const { clusterId } = await registry.kafka.sendToAnyBroker('metadata', {
        topics: [],
        allowAutoTopicCreation: false,
      });

      return {
        scope: {
          path: [],
          clusters: { 'kafka-cluster': clusterId, 'schema-registry-cluster': REGISTRY_GROUP_ID },
        },
        id: '',
      };
    },
  },
  {
    method: 'GET',
    path: '/v1/metadata/version',
    handle: () => ({ version: API_RELEASE, commitId: '' }),
  },
  {
    method: 'GET',
    path: '/v1/metadata/deployment',
    handle: () => ({ attributes: ['deploymentScope:opensource'] }),
  },
  {
    method: 'GET',
    path: '/contexts',
    handle({ state, query }) {
      const prefix = query.getString('contextPrefix') ?? '';
      return query.paginate(
        [DEFAULT_CONTEXT, ...state.listContexts()].filter((context) => context.startsWith(prefix)),
      );
    },
  },
  {
    method: 'DELETE',
    path: '/contexts/{context}',
    requiredPermission: 'configure',
    status: 204,
    async handle({ registry, parameters }) {
      const context = parseContextName(parameters['context'] ?? '') ?? '';
      await registry.applyChange((state) => {
        if (!state.listContexts().includes(context)) {
          throw subjectNotFoundError(toContextPrefix(context));
        }
        if (hasVersions(state, toContextPrefix(context), { includesDeleted: true })) {
          throw contextNotEmptyError(toContextPrefix(context));
        }

        return {
          records: buildKeyTombstones(state, { keytype: 'CONTEXT', context }),
          result: undefined,
        };
      });
    },
  },
  // Responds with an empty list. Serializers first request the topic's associations, and if there
  // are none, they derive the subject from the topic.
  ...ASSOCIATION_PATHS.map((path): RegistryRoute => ({ method: 'GET', path, handle: () => [] })),
  ...(['POST', 'PUT', 'DELETE'] as const).flatMap((method) =>
    ['/associations', '/associations/resources/{resourceId}'].map(
      (path): RegistryRoute => ({
        method,
        path,
        requiredPermission: 'configure',
        handle() {
          throw new RegistryError(
            501,
            'This registry stores no associations; name subjects after their topics, such as orders-value',
          );
        },
      }),
    ),
  ),
];
