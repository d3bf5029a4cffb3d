/**
 * Lists the partitions that each member's tasks read, with the member's endpoint, so that the
 * application can route queries for its state. Members without an endpoint are left out.
 */
import type { Response } from '../../../wire/message-types.ts';
import type { TopicLookup } from '../../topics.ts';
import type { ConfiguredTopology } from './configured-topology.ts';
import type { StreamsMember } from './member.ts';
import { listSourceTopics } from './topology.ts';

type Endpoints = Response<'streamsGroupHeartbeat'>['partitionsByUserEndpoint'] & {};
type TopicPartitions = Endpoints[number]['activePartitions'];
type TaskNumbersBySubtopology = ReadonlyMap<string, { keys(): Iterable<number> }>;

export function listPartitionsByEndpoint(
  members: Iterable<StreamsMember>,
  topology: ConfiguredTopology,
  topics: TopicLookup,
): Endpoints {
  if (topology.notReadyStatus !== undefined) return [];

  return [...members].flatMap(({ userEndpoint, assignedTasks }) => {
    if (userEndpoint === null) return [];

    const { active, standby, warmup } = assignedTasks;
    return {
      userEndpoint,
      activePartitions: listSourcePartitions([active], topology, topics),
      standbyPartitions: listSourcePartitions([standby, warmup], topology, topics),
    };
  });
}

/**
 * The partitions that these tasks read. A topic may have fewer partitions than its subtopology has
 * tasks.
 */
function listSourcePartitions(
  tasks: readonly TaskNumbersBySubtopology[],
  { subtopologies }: ConfiguredTopology,
  topics: TopicLookup,
): TopicPartitions {
  const subtopologyIds = new Set(tasks.flatMap((taskSet) => [...taskSet.keys()]));

  return [...subtopologyIds].flatMap((subtopologyId) => {
    const subtopology = subtopologies?.get(subtopologyId);
    if (subtopology === undefined) return [];

    const taskNumbers = new Set(
      tasks.flatMap((taskSet) => [...(taskSet.get(subtopologyId)?.keys() ?? [])]),
    );
    return listSourceTopics(subtopology).flatMap((topic) => {
      const partitionCount = topics.getByName(topic)?.partitions ?? 0;
      const partitions = [...taskNumbers]
        .filter((taskNumber) => taskNumber < partitionCount)
        .sort((a, b) => a - b);
      return partitions.length === 0 ? [] : { topic, partitions };
    });
  });
}
