/**
 * Resets or clears the broker, or restores a snapshot, after showing everything that this deletes.
 */
import type { JSX } from 'preact';
import type { GroupList, GroupSummary } from '../../control/operations/groups.ts';
import type { TopicList, TopicSummary } from '../../control/operations/topics.ts';
import { requestApi, encodeApiPath } from '../control-client.ts';
import { formatBytes, formatCountWithNoun, formatDateTime, formatDuration } from '../formatting.ts';
import { getFirstBootstrapAddress, useClusterIdentity } from '../identity.ts';
import { showToast } from '../parts/change.tsx';
import type { ChangeTarget } from '../parts/change-target.ts';
import { Dialog } from '../parts/dialog.tsx';
import { DestructiveChangeForm } from '../parts/destructive-change.tsx';
import { ErrorAlert } from '../parts/states.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { estimateMaxRecords, formatRecordCountUpperBound } from '../topics/record-count.tsx';
import { useFreshResource } from '../polled-resource.ts';

export interface Snapshot {
  readonly name: string;
  readonly createdMs: number;
  readonly sizeBytes: number;
}

export interface SnapshotList {
  readonly snapshots: readonly Snapshot[];
}

export const toSnapshotTarget = ({ name, createdMs }: Snapshot): ChangeTarget<SnapshotList> => ({
  name: `the snapshot ${sanitizeToSingleLine(name)}`,
  path: 'snapshots',
  isIn: ({ snapshots }) =>
    snapshots.some((other) => other.name === name && other.createdMs === createdMs),
});

export type StateReplacement = Snapshot | 'reset' | 'clear';

interface ReplaceStateDialogProps {
  readonly replacement: StateReplacement;
  onClose(): void;
}

function describeOperation(replacement: StateReplacement, address: string) {
  if (replacement === 'reset') {
    const outcomeText =
      'Afterwards, the broker has only the topics of its start command, without records. Users, ACLs, quotas and settings return to their state at startup. Forks stop.';
    return { path: 'reset', label: 'Reset', successLabel: 'Reset', name: address, outcomeText };
  }

  if (replacement === 'clear') {
    const outcomeText =
      'Afterwards, the topics have no records, and all groups are at their end. Schemas and the changelogs of Kafka Streams keep their records. Faults are removed, and forks stop.';
    return { path: 'clear', label: 'Clear', successLabel: 'Cleared', name: address, outcomeText };
  }

  const { name, createdMs, sizeBytes } = replacement;
  const createdTime = formatDateTime(createdMs).slice(0, 19);
  const outcomeText = `Afterwards, the broker has the topics and groups of the snapshot from ${createdTime} (${formatBytes(sizeBytes)}).`;
  return {
    path: encodeApiPath`snapshots/${name}/restore`,
    label: 'Restore',
    successLabel: 'Restored',
    name,
    outcomeText,
  };
}

export function ReplaceStateDialog({ replacement, onClose }: ReplaceStateDialogProps): JSX.Element {
  const resources = {
    topics: useFreshResource<TopicList>('topics'),
    groups: useFreshResource<GroupList>('groups'),
  };
  const { value: identity } = useClusterIdentity();
  const address = getFirstBootstrapAddress(identity);
  const clockAheadMs = identity?.clockAheadMs;

  const topics = resources.topics.value && filterUserTopics(resources.topics.value);
  const groups = resources.groups.value?.groups;
  const error = resources.topics.error ?? resources.groups.error;
  const operation = describeOperation(replacement, address);
  const isLoaded = topics !== undefined && groups !== undefined && address !== '';

  const replaceState = async (): Promise<void> => {
    const [{ topics: currentTopics }, { groups: currentGroups }] = await Promise.all([
      requestApi<TopicList>('topics'),
      requestApi<GroupList>('groups'),
    ]);

    const shownTopicNames = toTopicNames(topics ?? []);
    const shownGroupIds = toGroupIds(groups ?? []);
    const currentTopicNames = toTopicNames(filterUserTopics({ topics: currentTopics }));
    const newlyCreatedNames = [
      ...currentTopicNames.filter((name) => !shownTopicNames.includes(name)),
      ...toGroupIds(currentGroups).filter((id) => !shownGroupIds.includes(id)),
    ];

    // Refuse to continue if a topic or group was created since the last poll, because the user has
    // agreed to lose only what the dialog lists.
    if (newlyCreatedNames.length > 0) {
      const nameList = newlyCreatedNames.map(sanitizeToSingleLine).join(', ');
      throw new Error(
        `Nothing was deleted, because ${nameList} did not exist before. Check the list again.`,
      );
    }

    await requestApi(operation.path, { method: 'POST' });
    showToast(`${operation.successLabel} ${sanitizeToSingleLine(operation.name)}`);
  };

  return (
    <Dialog title={`${operation.label} ${sanitizeToSingleLine(operation.name)}`} onClose={onClose}>
      {error !== undefined && <ErrorAlert error={error} />}
      <DestructiveChangeForm
        label={operation.label}
        target={typeof replacement === 'string' ? undefined : toSnapshotTarget(replacement)}
        lostRecordCount={isLoaded ? estimateMaxRecords(topics) : undefined}
        nameToTypeToConfirm={operation.name}
        onSubmit={replaceState}
        onClose={onClose}
      >
        {isLoaded && <DataLossSummary topics={topics} groups={groups} />}
        <p>{operation.outcomeText} Snapshots are kept.</p>
        {clockAheadMs !== undefined && (
          <p>
            The clock, which is {formatDuration(clockAheadMs)} ahead, returns to the machine's time.
          </p>
        )}
      </DestructiveChangeForm>
    </Dialog>
  );
}

const filterUserTopics = ({ topics }: TopicList): readonly TopicSummary[] =>
  topics.filter(({ isInternal }) => !isInternal);

const toTopicNames = (topics: readonly TopicSummary[]): readonly string[] =>
  topics.map(({ name }) => name);

const toGroupIds = (groups: readonly GroupSummary[]): readonly string[] =>
  groups.map(({ groupId }) => groupId);

interface DataLossSummaryProps {
  readonly topics: readonly TopicSummary[];
  readonly groups: readonly GroupSummary[];
}

function DataLossSummary({ topics, groups }: DataLossSummaryProps): JSX.Element {
  if (topics.length + groups.length === 0) {
    return <p>There are no topics and no groups, so nothing will be lost.</p>;
  }

  return (
    <>
      <p>
        This deletes{' '}
        <strong>
          {formatRecordCountUpperBound(estimateMaxRecords(topics))} in{' '}
          {formatCountWithNoun(topics.length, 'topic')}
        </strong>{' '}
        and the offsets of <strong>{formatCountWithNoun(groups.length, 'group')}</strong>, including
        data from earlier runs of the broker.
      </p>
      <div class="moves" tabIndex={0} role="region" aria-label="What will be lost">
        <table>
          <tbody>
            {topics.map((topic) => (
              <tr key={`topic ${topic.name}`}>
                <td>{topic.name}</td>
                <td class="number">
                  {topic.uncounted === undefined
                    ? formatCountWithNoun(topic.records, 'record')
                    : 'unknown'}
                </td>
              </tr>
            ))}
            {groups.map(({ groupId, topics: consumedTopics }) => (
              <tr key={`group ${groupId}`}>
                <td>
                  <bdi>{sanitizeToSingleLine(groupId)}</bdi>
                </td>
                <td class="number">
                  offsets of {formatCountWithNoun(consumedTopics.length, 'topic')}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </>
  );
}
