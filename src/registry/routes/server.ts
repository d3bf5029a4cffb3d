/** Routes about the registry itself, its contexts and the associations of topics with subjects. */
import { contextNotEmpty, RegistryError, subjectNotFound } from '../errors.ts';
import { hasVersions } from '../schemas/look-ups.ts';
import { deletionOf } from '../schemas/deletion.ts';
import { contextNamed, DEFAULT_CONTEXT, prefixOf } from '../subject.ts';
import type { Route } from './route.ts';

/** The release of Confluent's registry that has the same API. Tools request it to find out which features they can use. */
const API_RELEASE = '8.1.0';
/** The id of a group of registries, which Confluent's registry has by default. */
const GROUP = 'schema-registry';

const ASSOCIATIONS = [
  '/associations/resources/{resourceId}',
  '/associations/resources/{namespace}/{resource}',
  '/associations/subjects/{subject}',
];

export const SERVER_ROUTES: readonly Route[] = [
  { method: 'GET', path: '/', answer: () => ({}) },
  { method: 'POST', path: '/', answer: () => ({}) },
  {
    method: 'GET',
    path: '/v1/metadata/id',
    async answer({ registry }) {
      const { clusterId } = await registry.kafka.sendToAnyBroker('metadata', { topics: [], allowAutoTopicCreation: false });
      return { scope: { path: [], clusters: { 'kafka-cluster': clusterId, 'schema-registry-cluster': GROUP } }, id: '' };
    },
  },
  { method: 'GET', path: '/v1/metadata/version', answer: () => ({ version: API_RELEASE, commitId: '' }) },
  {
    method: 'GET',
    path: '/v1/metadata/deployment',
    answer: () => ({ attributes: ['deploymentScope:opensource'] }),
  },
  {
    method: 'GET',
    path: '/contexts',
    answer({ state, query }) {
      const prefix = query.text('contextPrefix') ?? '';
      return query.page([DEFAULT_CONTEXT, ...state.contexts()].filter((context) => context.startsWith(prefix)));
    },
  },
  {
    method: 'DELETE',
    path: '/contexts/{context}',
    needs: 'configure',
    status: 204,
    async answer({ registry, parameters }) {
      const context = contextNamed(parameters['context'] ?? '') ?? '';
      await registry.change((state) => {
        if (!state.contexts().includes(context)) throw subjectNotFound(prefixOf(context));
        if (hasVersions(state, prefixOf(context), true)) throw contextNotEmpty(prefixOf(context));
        return { records: deletionOf(state, { keytype: 'CONTEXT', context }), answer: undefined };
      });
    },
  },
  // Serializers first request the topic's associations. If there are none, they derive the subject from the topic.
  ...ASSOCIATIONS.map((path): Route => ({ method: 'GET', path, answer: () => [] })),
  ...(['POST', 'PUT', 'DELETE'] as const).flatMap((method) =>
    ['/associations', '/associations/resources/{resourceId}'].map(
      (path): Route => ({
        method,
        path,
        needs: 'configure',
        answer() {
          throw new RegistryError(
            501,
            'This registry stores no associations; name subjects after their topics, such as orders-value',
          );
        },
      }),
    ),
  ),
];
