/** Sends all dead letters of a topic back to the topics and partitions they came from, except those sent back earlier. */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { pluralize } from '../../basics/plural.ts';
import type { TopicDescription } from '../../control/operations/topics.ts';
import { count, counted } from '../formatting.ts';
import { ChangeForm, notify } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { CheckField } from '../parts/fields.tsx';
import { Problem } from '../parts/states.tsx';
import { originOf } from './dead-letter.ts';
import type { Message } from './message.ts';
import { LostRecord, originalOf } from './send-back.tsx';
import { forgetSentBack, markSentBack, sentBackOf } from './sent-back.ts';
import { pageOf, write } from './source.ts';

/** The letters of one dialog are kept in memory. */
const [MOST_LETTERS, MOST_BYTES] = [10_000, 100_000_000];
const PAGE = 500;

/** Resolves when the latest dialog has sent its last record, which may be after the dialog was closed. */
let sending = Promise.resolve();

interface SendAllBackProps {
  readonly topic: Pick<TopicDescription, 'name' | 'topicId'>;
  onClose(): void;
}

export function SendAllBack({ topic: { name, topicId }, onClose }: SendAllBackProps): JSX.Element {
  const [found, setFound] = useState<Letters | undefined>();
  const [isAgain, setAgain] = useState(false);
  const [sent, setSent] = useState(0);
  const lost = useRef(0);
  const [error, setError] = useState<Error | undefined>();
  const ended = useRef(new AbortController());
  useEffect(() => () => ended.current.abort(), []);
  useEffect(() => {
    const search = new AbortController();
    const signal = AbortSignal.any([ended.current.signal, search.signal]);
    setFound(undefined);
    sending
      .then(() => lettersIn(name, isAgain ? new Map() : sentBackOf(topicId), signal))
      .then(
        (letters) => signal.aborted || setFound(letters),
        (caught: unknown) => signal.aborted || setError(caught as Error),
      );
    return () => search.abort();
  }, [name, topicId, isAgain]);

  const { letters = [], isPart = false, earlier = 0 } = found ?? {};
  const total = letters.length;
  const sendLetters = async (): Promise<void> => {
    if (isAgain && sent === 0) forgetSentBack(topicId);
    // After an error, continues with the record that has failed.
    for (const [index, letter] of letters.entries()) {
      if (index < sent) continue;
      if (ended.current.signal.aborted) return;
      const origin = originOf(letter);
      try {
        if (origin !== undefined) await write(origin.topic, await originalOf(letter, origin));
      } catch (caught) {
        if (!(caught instanceof LostRecord)) throw caught;
        lost.current++;
      }
      markSentBack(topicId, letter);
      setSent(index + 1);
    }
    const missing =
      lost.current === 0 ? '' : `. ${counted(lost.current, 'record')} no longer ${pluralize(lost.current, 'exists', 'exist')}`;
    notify(`Sent ${counted(total - lost.current, 'record')} back${missing}`);
  };
  const change = (): Promise<void> => {
    const work = sendLetters();
    sending = work.catch(() => undefined);
    return work;
  };
  return (
    <Dialog title={`Send the dead letters of ${name} back`} onClose={onClose}>
      {error !== undefined && <Problem error={error} />}
      <ChangeForm
        label={`Send ${counted(total - sent, 'record')} back`}
        isDisabled={total === 0}
        change={change}
        onClose={onClose}
      >
        {found === undefined && error === undefined && <p role="status">Searching for dead letters …</p>}
        {found !== undefined && <p>{contentsOf(found)}</p>}
        {isPart && <p>These are the first {count(total)} dead letters. Open this dialog again to send the next ones.</p>}
        {(earlier > 0 || isAgain) && (
          <CheckField isChecked={isAgain} isDisabled={sent > 0} onChange={setAgain}>
            Also send the records that were sent back earlier
          </CheckField>
        )}
        {sent > 0 && (
          <p role="status">
            Sent {count(sent)} of {count(total)}
          </p>
        )}
      </ChangeForm>
    </Dialog>
  );
}

interface Letters {
  readonly letters: readonly Message[];
  /** Whether the topic may have more letters. */
  readonly isPart: boolean;
  /** Number of letters that are left out because they were sent back earlier. */
  readonly earlier: number;
}

async function lettersIn(topic: string, sentBack: ReadonlyMap<number, number>, signal: AbortSignal): Promise<Letters> {
  const found: Message[] = [];
  let next: string | undefined;
  let [bytes, earlier] = [0, 0];
  do {
    const page = await pageOf({ topic, from: 'earliest' }, { limit: PAGE, next, signal, isWhole: true });
    for (const message of page.messages) {
      if (originOf(message) === undefined) continue;
      if (message.offset < (sentBack.get(message.partition) ?? 0)) {
        earlier++;
        continue;
      }
      found.push(message);
      bytes += message.value?.length ?? 0;
    }
    next = page.next;
  } while (next !== undefined && found.length < MOST_LETTERS && bytes < MOST_BYTES);
  return { letters: found, isPart: next !== undefined, earlier };
}

function contentsOf({ letters, earlier }: Letters): string {
  const before = earlier === 0 ? '' : ` ${counted(earlier, 'record')} ${pluralize(earlier, 'was', 'were')} sent back earlier.`;
  if (letters.length > 0)
    return `${originsOf(letters)}. Each record goes to the partition it came from. The dead letters also stay in this topic.${before}`;
  if (earlier > 0) return `This topic has no new dead letters.${before}`;
  return 'This topic has no dead letters: no record has headers that name its original topic.';
}

function originsOf(letters: readonly Message[]): string {
  const counts = new Map<string, number>();
  for (const letter of letters) {
    const topic = originOf(letter)?.topic ?? '';
    counts.set(topic, (counts.get(topic) ?? 0) + 1);
  }
  return [...counts].map(([topic, records]) => `${counted(records, 'record')} came from ${topic}`).join(', ');
}
