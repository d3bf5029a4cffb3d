/** Lists the messages of a topic from either end or live, with filters. */
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useReducer, useState } from 'preact/hooks';
import type { TopicDescription } from '../../control/operations/topics.ts';
import { addressOf } from '../address.ts';
import { count, counted } from '../formatting.ts';
import { go, here } from '../here.ts';
import { type Column, Grid, type Holding } from '../parts/grid.tsx';
import { Moment } from '../parts/moment.tsx';
import { Empty, Problem } from '../parts/states.tsx';
import { Waiting } from '../parts/waiting.tsx';
import { MessageFilters } from './filters.tsx';
import { idOf, type Message, schemaHeaderOf } from './message.ts';
import { MessageDetail } from './message-detail.tsx';
import { Preview } from './preview.tsx';
import { Produce } from './produce.tsx';
import { MessageReader } from './message-reader.ts';
import { Uncommitted } from './open-transactions.tsx';
import { SearchProgress } from './search-progress.tsx';
import type { Choice } from './source.ts';

export function MessagesView({ topic }: { readonly topic: TopicDescription }): JSX.Element {
  const columns = useMemo(() => columnsOf(topic.name), [topic.name]);
  const { partition, from = 'newest', key, exactKey, value, header, where, uncommitted, live, open } = here.value.query;
  const [, changed] = useReducer((version: number) => version + 1, 0);
  const [isProducing, setProducing] = useState(false);
  const [holding, setHolding] = useState<Holding | undefined>();
  const [isPaused, setPaused] = useState(false);
  const [times, readAgain] = useReducer((version: number) => version + 1, 0);
  const isLive = live !== undefined;
  const isUncommitted = uncommitted !== undefined;
  const choice = useMemo<Choice>(
    () => ({
      topic: topic.name,
      partition,
      from: isLive ? 'newest' : from,
      key,
      exactKey,
      value,
      header,
      where,
      isUncommitted,
    }),
    [topic.name, partition, from, key, exactKey, value, header, where, isUncommitted, isLive],
  );
  const reading = useMemo(() => new MessageReader(choice, isLive, () => changed(undefined)), [choice, times]);
  useEffect(() => setPaused(false), [isLive]);
  useEffect(() => {
    void (isLive ? reading.watch() : reading.more());
    return () => reading.close();
  }, [reading]);

  const held = isPaused ? 'pause' : holding;
  useLayoutEffect(() => reading.hold(held !== undefined), [reading, held]);

  const { rows } = reading;
  const opened = useMemo(() => rows.slice(0, rows.length).find((one) => idOf(one) === open), [open]);
  const addressFor = (message: Message): string => addressOf(here.value.path, { ...here.value.query, open: idOf(message) });
  return (
    <>
      <MessageFilters
        topic={topic}
        onProduce={() => setProducing(true)}
        onReadAgain={() => readAgain(undefined)}
        isPaused={isPaused}
        onPause={setPaused}
        choice={choice}
      />
      <Uncommitted topic={topic} isShown={isUncommitted} />
      <SearchProgress reading={reading} total={recordsIn(topic, partition)} />
      {reading.error !== undefined && <Problem error={reading.error} />}
      <div class={`split${open === undefined ? '' : ' is-open'}`}>
        <Grid
          label={`Messages of ${topic.name}`}
          columns={columns}
          rows={rows}
          keyOf={idOf}
          address={addressFor}
          selected={open}
          added={rows.added}
          onEnd={() => void reading.more()}
          onHold={setHolding}
          empty={<Nothing reading={reading} topic={topic} isLive={isLive} />}
        />
        {open !== undefined && (
          <MessageDetail key={open} topic={topic.name} partitions={topic.partitions} id={open} known={opened} />
        )}
      </div>
      <footer class="foot">
        <span>
          {counted(rows.length, 'message')}
          {reading.searched > rows.length && ` of ${count(reading.searched)} searched`}
          {reading.skipped > 0 && `, ${count(reading.skipped)} more not shown`}
        </span>
        <Waiting rows={rows} what="message" holding={held} />
        {reading.isBusy && <span class="dim">reading …</span>}
      </footer>
      {isProducing && (
        <Produce
          topic={topic}
          onClose={() => setProducing(false)}
          onProduced={() => {
            if (!isLive) readAgain(undefined);
          }}
        />
      )}
    </>
  );
}

/** Number of records in the selected partitions. */
function recordsIn({ partitions }: TopicDescription, chosen: string | undefined): number {
  const selected = chosen?.split(',').map(Number);
  return partitions
    .filter(({ partition }) => selected?.includes(partition) ?? true)
    .reduce((sum, { startOffset, endOffset }) => sum + (endOffset ?? 0) - (startOffset ?? 0), 0);
}

interface NothingProps {
  readonly reading: MessageReader;
  readonly topic: TopicDescription;
  readonly isLive: boolean;
}

function Nothing({ reading, topic, isLive }: NothingProps): JSX.Element | null {
  if (!reading.hasBegun || reading.isBusy || reading.error !== undefined) return null;
  if (isLive) return <Empty title="Waiting for new messages" />;
  if (topic.records === 0) return <Empty title={`${topic.name} is empty`} />;
  return (
    <Empty
      title={
        reading.searched > 0
          ? `None of ${counted(reading.searched, 'record')} matches${reading.isStopped ? ' so far' : ''}`
          : 'No records here'
      }
    >
      <button onClick={() => go(addressOf(here.value.path), { replace: true })}>Show all messages</button>
    </Empty>
  );
}

const partOf = (decoded: unknown, part: 'key' | 'value'): unknown =>
  (decoded as Readonly<Record<string, unknown>> | undefined)?.[part];

const columnsOf = (topic: string): readonly Column<Message>[] => [
  {
    title: 'Time',
    cell: ({ timestamp }) => <Moment ms={timestamp} />,
  },
  { title: 'Partition', isNumber: true, isExtra: true, cell: ({ partition }) => partition },
  {
    title: 'Offset',
    isNumber: true,
    isExtra: true,
    cell: ({ offset }) => <span class="mono">{offset}</span>,
  },
  {
    title: 'Key',
    grows: 1,
    cell: ({ key, headers, decoded }) => (
      <Preview
        base64={key}
        schemaHeader={schemaHeaderOf({ headers }, 'key')}
        subject={`${topic}-key`}
        decoded={partOf(decoded, 'key')}
      />
    ),
  },
  {
    title: 'Value',
    grows: 4,
    cell: ({ value, headers, decoded, transaction }) => (
      <>
        {transaction !== undefined && <span class="tag before">{transaction}</span>}
        <Preview
          base64={value}
          schemaHeader={schemaHeaderOf({ headers }, 'value')}
          subject={`${topic}-value`}
          decoded={partOf(decoded, 'value')}
        />
      </>
    ),
  },
];
