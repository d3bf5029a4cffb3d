/** Shows how the records of a topic get from the leader of each partition to its followers. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { ClusterState, TopicReplicas } from '../../control/operations/cluster.ts';
import type { TopicNames } from '../../control/operations/topics.ts';
import { encodeApiPath } from '../control-client.ts';
import { formatNumber, formatCountWithNoun } from '../formatting.ts';
import { updateQueryParams, currentLocation } from '../navigation.ts';
import { Select } from '../parts/fields.tsx';
import { ErrorAlert } from '../parts/states.tsx';
import { usePolledResource } from '../polled-resource.ts';
import { isSystemTopic, useBusiestTopic } from './busiest-topic.ts';
import {
  BOXES_PER_REPLICA,
  countBoxesBefore,
  type OffsetScale,
  computeOffsetScale,
} from './log-boxes.ts';

type Partition = TopicReplicas['partitions'][number];

const TOPIC_NAMES_POLL_INTERVAL_MS = 10_000;
const REPLICAS_POLL_INTERVAL_MS = 1000;
const INITIAL_PARTITION_LIMIT = 50;

export function TopicReplicationView({
  cluster,
}: {
  readonly cluster: ClusterState | undefined;
}): JSX.Element | null {
  const { value: topicList } = usePolledResource<TopicNames>(
    'topic-names',
    TOPIC_NAMES_POLL_INTERVAL_MS,
  );
  const topicNames = topicList?.topics
    .map(({ name }) => name)
    .toSorted((a, b) => Number(isSystemTopic(a)) - Number(isSystemTopic(b)));

  const selectedTopic = currentLocation.value.query['topic'];
  const busiestTopic = useBusiestTopic(selectedTopic === undefined);
  const topic =
    selectedTopic ?? topicNames?.find((name) => name === busiestTopic) ?? topicNames?.[0];

  const { value: topicReplicas, error } = usePolledResource<TopicReplicas>(
    topic && encodeApiPath`topics/${topic}/replicas`,
    REPLICAS_POLL_INTERVAL_MS,
  );
  const [partitionLimit, setPartitionLimit] = useState(INITIAL_PARTITION_LIMIT);
  if (topicNames === undefined || cluster === undefined) return null;

  // Show no partitions after an error or while no node runs, because the last known offsets would
  // look like current ones.
  const hasCurrentOffsets =
    error === undefined && cluster.nodes.some(({ state }) => state === 'running');
  const partitions = hasCurrentOffsets ? (topicReplicas?.partitions ?? []) : [];

  return (
    <section class="write-path" aria-label="Write path">
      <header>
        <h2>Write path</h2>
        {topic !== undefined && (
          <Select
            aria-label="Topic"
            value={topic}
            options={[...new Set([...topicNames, topic])].map((name) => [name, name] as const)}
            onChange={(name) => updateQueryParams({ topic: name })}
          />
        )}
        <p class="dim">
          Producers write to the leader, and followers fetch from it. Consumers read up to the high
          watermark, which all in-sync replicas have reached.
        </p>
      </header>
      {topic === undefined && <p class="dim">There is no topic yet.</p>}
      {error !== undefined && <ErrorAlert error={error} />}
      <ol>
        {partitions.slice(0, partitionLimit).map((partition) => (
          <Replicas key={partition.partition} partition={partition} />
        ))}
      </ol>
      {partitions.length > partitionLimit && (
        <button onClick={() => setPartitionLimit(partitionLimit * 10)}>
          Show more of the {formatCountWithNoun(partitions.length, 'partition')}
        </button>
      )}
      {partitions.length > 0 && (
        <p class="legend dim">
          <span class="is-leader">
            <i class="is-committed" /> committed, on the leader
          </span>
          <span>
            <i class="is-committed" /> committed, on a follower
          </span>
          <span>
            <i class="is-pending" /> not yet committed
          </span>
          <span>
            <i class="is-stored" /> stored, high watermark unknown
          </span>
          <span>
            <i /> no record, or no response
          </span>
          <span>
            <i class="is-watermark" /> high watermark
          </span>
        </p>
      )}
    </section>
  );
}

function Replicas({ partition }: { readonly partition: Partition }): JSX.Element {
  const { highWatermark, leader, leaderEpoch, replicas } = partition;
  const offsets = [highWatermark, ...replicas.map(({ endOffset }) => endOffset)];
  const scale = computeOffsetScale(offsets.filter((offset) => offset !== null));

  return (
    <li aria-label={`Partition ${partition.partition}`}>
      <div class="partition">
        <span>
          <strong>Partition {partition.partition}</strong>{' '}
          {leader < 0 ? (
            <span class="bad">no leader</span>
          ) : (
            leaderEpoch >= 0 && <span class="dim">epoch {leaderEpoch}</span>
          )}
        </span>
        <span class="dim">
          high watermark{' '}
          <span class="mono">
            {highWatermark === null ? 'unknown' : formatNumber(highWatermark)}
          </span>
        </span>
      </div>
      <div class="replicas">
        {replicas
          .toSorted((a, b) => a.nodeId - b.nodeId)
          .map((replica) => (
            <Replica key={replica.nodeId} replica={replica} partition={partition} scale={scale} />
          ))}
      </div>
    </li>
  );
}

interface ReplicaProps {
  readonly replica: Partition['replicas'][number];
  readonly partition: Partition;
  readonly scale: OffsetScale;
}

function Replica({
  replica,
  partition: { leader, highWatermark },
  scale,
}: ReplicaProps): JSX.Element {
  const { nodeId, endOffset } = replica;
  const isLeader = nodeId === leader;
  const storedBoxCount = endOffset === null ? 0 : countBoxesBefore(endOffset, scale);
  const committedBoxCount =
    highWatermark === null || endOffset === null
      ? undefined
      : countBoxesBefore(highWatermark, scale);

  const getBoxClass = (boxIndex: number): string | undefined => {
    if (boxIndex >= storedBoxCount) return undefined;
    if (committedBoxCount === undefined) return 'is-stored';
    return boxIndex < committedBoxCount ? 'is-committed' : 'is-pending';
  };

  return (
    <div
      class={`replica${isLeader ? ' is-leader' : ''}${endOffset === null ? ' is-silent' : ''}`}
      role="group"
      aria-label={`Broker ${nodeId}`}
    >
      <span>Broker {nodeId}</span> <span class="role">{renderReplicaRole(replica, isLeader)}</span>{' '}
      {endOffset === null ? (
        <span class="end bad">no response</span>
      ) : (
        <span class="end mono" title="End offset">
          {formatNumber(endOffset)}
        </span>
      )}
      <span
        class="log"
        aria-hidden="true"
        title={`Each box is ${formatCountWithNoun(scale.offsetsPerBox, 'offset')}`}
      >
        {Array.from({ length: BOXES_PER_REPLICA }, (_, boxIndex) => (
          <i key={boxIndex} class={getBoxClass(boxIndex)} />
        ))}
        {committedBoxCount !== undefined && (
          <i
            class="is-watermark"
            style={{ left: `${(100 * committedBoxCount) / BOXES_PER_REPLICA}%` }}
          />
        )}
      </span>
    </div>
  );
}

function renderReplicaRole(
  { endOffset, isInSync }: ReplicaProps['replica'],
  isLeader: boolean,
): JSX.Element | string {
  if (isLeader) return 'leader';
  if (isInSync || endOffset === null) return 'follower';
  return <span class="warn">out of sync</span>;
}
