/** Resets or clears the broker, or restores a snapshot, after showing everything that this deletes. */
import type { JSX } from 'preact';
import type { GroupList, GroupSummary } from '../../control/operations/groups.ts';
import type { TopicList, TopicSummary } from '../../control/operations/topics.ts';
import { ask, at } from '../control-client.ts';
import { bytes, counted, moment } from '../formatting.ts';
import { addressIn, useIdentity } from '../identity.ts';
import { notify } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { LosingChange } from '../parts/losing-change.tsx';
import { Problem } from '../parts/states.tsx';
import { line } from '../plain.ts';
import { mostRecordsIn, upTo } from '../topics/record-count.tsx';
import { useWatched } from '../watching.ts';

export interface Snapshot {
  readonly name: string;
  readonly createdMs: number;
  readonly sizeBytes: number;
}

export type Replacement = Snapshot | 'reset' | 'clear';

interface ReplaceAllProps {
  readonly replacement: Replacement;
  onClose(): void;
}

function stepOf(replacement: Replacement, address: string) {
  if (replacement === 'reset') {
    const result =
      'Afterwards, the broker has only the topics of its start command, without records. Users, ACLs, quotas and settings return to their state at startup. Forks stop.';
    return { path: 'reset', label: 'Reset', done: 'Reset', name: address, result };
  }
  if (replacement === 'clear') {
    const result =
      'Afterwards, the topics have no records, and all groups are at their end. Schemas and the changelogs of Kafka Streams keep their records. Faults are removed, and forks stop.';
    return { path: 'clear', label: 'Clear', done: 'Cleared', name: address, result };
  }
  const { name, createdMs, sizeBytes } = replacement;
  const result = `Afterwards, the broker has the topics and groups of the snapshot from ${moment(createdMs).slice(0, 19)} (${bytes(sizeBytes)}).`;
  return { path: at`snapshots/${name}/restore`, label: 'Restore', done: 'Restored', name, result };
}

export function ReplaceAll({ replacement, onClose }: ReplaceAllProps): JSX.Element {
  const watched = { topics: useWatched<TopicList>('topics'), groups: useWatched<GroupList>('groups') };
  const address = addressIn(useIdentity().value);
  const topics = watched.topics.value && userTopics(watched.topics.value);
  const groups = watched.groups.value?.groups;
  const error = watched.topics.error ?? watched.groups.error;
  const step = stepOf(replacement, address);
  const isKnown = topics !== undefined && groups !== undefined && address !== '';

  const change = async (): Promise<void> => {
    const [{ topics: now }, { groups: groupsNow }] = await Promise.all([ask<TopicList>('topics'), ask<GroupList>('groups')]);
    const unseen = [
      ...namesOf(userTopics({ topics: now })).filter((name) => !namesOf(topics ?? []).includes(name)),
      ...idsOf(groupsNow).filter((id) => !idsOf(groups ?? []).includes(id)),
    ];
    if (unseen.length > 0) {
      for (const { refresh } of Object.values(watched)) refresh();
      throw new Error(`Nothing was deleted, because ${unseen.map(line).join(', ')} did not exist before. Check the list again.`);
    }
    await ask(step.path, { method: 'POST' });
    notify(`${step.done} ${line(step.name)}`);
  };
  return (
    <Dialog title={`${step.label} ${line(step.name)}`} onClose={onClose}>
      {error !== undefined && <Problem error={error} />}
      <LosingChange
        label={step.label}
        records={isKnown ? mostRecordsIn(topics) : undefined}
        name={step.name}
        change={change}
        onClose={onClose}
      >
        {isKnown && <Losses topics={topics} groups={groups} />}
        <p>{step.result} Snapshots are kept.</p>
      </LosingChange>
    </Dialog>
  );
}

const userTopics = ({ topics }: TopicList): readonly TopicSummary[] => topics.filter(({ isInternal }) => !isInternal);
const namesOf = (topics: readonly TopicSummary[]): readonly string[] => topics.map(({ name }) => name);
const idsOf = (groups: readonly GroupSummary[]): readonly string[] => groups.map(({ groupId }) => groupId);

interface LossesProps {
  readonly topics: readonly TopicSummary[];
  readonly groups: readonly GroupSummary[];
}

function Losses({ topics, groups }: LossesProps): JSX.Element {
  if (topics.length + groups.length === 0) return <p>There are no topics and no groups, so nothing will be lost.</p>;
  return (
    <>
      <p>
        This deletes{' '}
        <strong>
          {upTo(mostRecordsIn(topics))} in {counted(topics.length, 'topic')}
        </strong>{' '}
        and the offsets of <strong>{counted(groups.length, 'group')}</strong>, including data from earlier runs of the broker.
      </p>
      <div class="moves" tabIndex={0} role="region" aria-label="What will be lost">
        <table>
          <tbody>
            {topics.map((topic) => (
              <tr key={`topic ${topic.name}`}>
                <td>{topic.name}</td>
                <td class="number">{topic.uncounted === undefined ? counted(topic.records, 'record') : 'unknown'}</td>
              </tr>
            ))}
            {groups.map(({ groupId, topics: read }) => (
              <tr key={`group ${groupId}`}>
                <td>
                  <bdi>{line(groupId)}</bdi>
                </td>
                <td class="number">offsets of {counted(read.length, 'topic')}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </>
  );
}
