/** Lists the topics that use a subject: by its name, and by the schema ids in their newest records. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { VersionDescription } from '../../control/operations/schemas.ts';
import type { TopicNames } from '../../control/operations/topics.ts';
import { addressOf } from '../address.ts';
import { ask } from '../control-client.ts';
import { count, counted } from '../formatting.ts';
import { type Column, Grid } from '../parts/grid.tsx';
import { Empty, Problem } from '../parts/states.tsx';
import { line } from '../plain.ts';
import { SAMPLED, type TopicUse, usesIn } from './topic-use.ts';

/** Topics with similar names come first, so that the others seldom matter. */
const MOST_TOPICS = 200;
const AT_ONCE = 4;

interface Search {
  readonly uses: readonly TopicUse[];
  readonly searched: number;
  readonly topics: number;
  readonly error?: Error;
}

const NOTHING: Search = { uses: [], searched: 0, topics: 0 };

export function SubjectTopics({ version: { subject } }: { readonly version: VersionDescription }): JSX.Element {
  const [{ uses, searched, topics, error }, setSearch] = useState(NOTHING);
  useEffect(() => {
    const ended = new AbortController();
    search(subject, ended.signal, setSearch).catch((caught: unknown) => {
      if (!ended.signal.aborted) setSearch((before) => ({ ...before, error: caught as Error }));
    });
    return () => ended.abort();
  }, [subject]);
  const isDone = topics > 0 && searched === Math.min(topics, MOST_TOPICS);
  return (
    <>
      {error !== undefined && <Problem error={error} />}
      <Grid
        label={`Topics of ${line(subject)}`}
        columns={COLUMNS}
        rows={uses}
        keyOf={({ topic, part }) => `${topic} ${part}`}
        address={({ topic }) => addressOf(['topics', topic])}
        empty={isDone && <Empty title="No topic uses this subject" />}
      />
      <footer class="foot">
        <span>
          {isDone ? 'Searched' : 'Searching'} the newest {SAMPLED} records of {counted(searched, 'topic')}
          {searched < topics && ` of ${count(topics)}`}
        </span>
      </footer>
    </>
  );
}

async function search(subject: string, signal: AbortSignal, show: (change: (before: Search) => Search) => void): Promise<void> {
  const { topics } = await ask<TopicNames>('topic-names', { signal });
  const names = topics.filter(({ isInternal }) => !isInternal).map(({ name }) => name);
  const isSimilar = (name: string): number => +subject.startsWith(name);
  const waiting = names.toSorted((a, b) => isSimilar(b) - isSimilar(a)).slice(0, MOST_TOPICS);
  show(() => ({ ...NOTHING, topics: names.length }));
  while (waiting.length > 0) {
    const found = await Promise.all(waiting.splice(0, AT_ONCE).map((topic) => usesIn(topic, subject, signal)));
    show((before) => ({ ...before, uses: [...before.uses, ...found.flat()], searched: before.searched + found.length }));
  }
}

const COLUMNS: readonly Column<TopicUse>[] = [
  {
    title: 'Topic',
    grows: 2,
    sortBy: ({ topic }) => topic,
    cell: ({ topic }) => (
      <span class="name" title={topic}>
        {topic}
      </span>
    ),
  },
  { title: 'Part', sortBy: ({ part }) => part, cell: ({ part }) => part },
  {
    title: 'Versions in the newest records',
    grows: 3,
    cell: ({ versions }) =>
      versions.length === 0 ? (
        <span class="dim">none</span>
      ) : (
        versions.map(([version, records]) => `version ${version}: ${counted(records, 'record')}`).join(' · ')
      ),
  },
];
