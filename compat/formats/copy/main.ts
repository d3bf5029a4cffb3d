/**
 * Judges `blumfeld copy` with real serializers and producers. The arguments are the programs for Java, Python and Node.js.
 * compat/formats/README.md lists the checks and the variables.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { Broker } from '../../../src/library/broker.ts';
import { startClient } from '../../../test/support/client-command.ts';
import { randomOf, SEED } from '../../../test/support/property.ts';
import { Checks } from '../../checks.ts';
import { type Key, MARKER_PATTERN, type ReadRecord, startProgram } from './clients.ts';
import {
  createTopics,
  deserialize,
  listRecords,
  PARTITION_COUNT,
  type StoredRecord,
  type Topic,
  writeRecords,
  writeTombstones,
} from './topics.ts';

const RANDOM_EXCEPTION_COUNT = 4;
/** Above all ids of the source. */
const FIRST_TARGET_ID = 100_000;

/** A topic with what its client reads in the source. */
interface SourceTopic extends Topic {
  readonly originals: ReadonlyMap<number, ReadRecord | undefined>;
}

/** `exceptions` and `masks` are empty for a plain copy. `maskFlag` is the flag for the masks. */
interface Copy {
  readonly name: string;
  readonly exceptions: readonly string[];
  readonly masks: readonly string[];
  readonly maskFlag?: string;
}

/** Faults by the name of their check. A check without faults has passed. */
type Faults = Readonly<Record<string, readonly string[]>>;

const checks = new Checks();
const random = randomOf(SEED);
const pick = (bound: number): number => Math.floor(random() * bound);

/** The manual says that paths ignore upper case and underscores. */
const normalizePath = (path: string): string => `${path}.`.replaceAll('_', '').toLowerCase();

const isWithin = (path: string, fields: readonly string[]): boolean =>
  fields.some((field) => normalizePath(path).startsWith(normalizePath(field)));

/** A mask also applies to each other field of its name. */
const hasNameOfMask = (path: string, masks: readonly string[]): boolean =>
  masks.some((mask) => normalizePath(path).includes(normalizePath(mask.slice(mask.lastIndexOf('.')))));

const staysReadable = (path: string, { exceptions, masks }: Copy): boolean =>
  !hasNameOfMask(path, masks) && (exceptions.length === 0 || isWithin(path, exceptions));

const hasMasks = ({ exceptions, masks }: Copy): boolean => exceptions.length + masks.length > 0;

/** Picks fields of values that have markers, at any depth. */
function pickExceptions(topics: readonly Topic[]): readonly string[] {
  const paths = topics
    .filter(({ sample }) => sample.hasUnknownAny !== true)
    .flatMap(({ sample }) => sample.values.flatMap(({ markers }) => Object.values(markers)));
  const fields = paths.flatMap((path) => {
    const names = path.replace(/\.\*.*/, '').split('.');
    return names.slice(1).map((_, index) => names.slice(0, index + 2).join('.'));
  });

  // With all of the body, no random schema would be masked.
  const candidates = [...new Set(fields)].filter((field) => field !== 'value.body').toSorted();
  return Array.from({ length: RANDOM_EXCEPTION_COUNT }, () => candidates[pick(candidates.length)] ?? 'value.id');
}

async function startTarget(): Promise<Broker> {
  const target = await Broker.start({ port: 0, schemaRegistry: true });
  const send = async (method: string, path: string, body: object): Promise<void> => {
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(`${target.schemaRegistryUrl}${path}`, { method, headers, body: JSON.stringify(body) });
    if (!response.ok) throw new Error(`${method} ${path}: ${await response.text()}`);
  };

  await send('PUT', '/mode/other', { mode: 'IMPORT' });
  await send('POST', '/subjects/other/versions', { schema: '"int"', id: FIRST_TARGET_ID, version: 1 });
  return target;
}

/** Fails if the client cannot read its own records, or has not written all markers. */
async function fillTopic(source: Broker, topic: Topic): Promise<SourceTopic> {
  await source.createTopic(topic.name, PARTITION_COUNT);
  await writeRecords(source, topic);

  const stored = await listRecords(source, topic);
  const originals = await deserialize(source, topic, stored);
  for (const [index, { timestamp, key, markers }] of topic.records.entries()) {
    const original = originals.get(timestamp);
    if (original === undefined || 'error' in original || !isDeepStrictEqual(original.key, key))
      throw new Error(`record ${index} is read as ${JSON.stringify(original)}`);
    if (!isDeepStrictEqual(stored[index]?.markers, new Set(Object.keys(markers))))
      throw new Error(`record ${index} lacks markers`);
  }
  return { ...topic, originals };
}

function judgeMarkers(topic: Topic, copy: Copy, stored: readonly StoredRecord[]): Faults {
  const paths = new Map(topic.records.flatMap(({ markers }) => Object.entries(markers)));
  const readable = stored.flatMap(({ markers }) => [...markers].flatMap((marker) => paths.get(marker) ?? []));
  const lost = stored.flatMap(({ timestamp, markers }) => {
    const written = topic.records.find((record) => record.timestamp === timestamp)?.markers ?? {};
    return Object.entries(written).flatMap(([marker, path]) => (markers.has(marker) ? [] : [path]));
  });

  const kept = { 'keeps what is not masked': lost.filter((path) => staysReadable(path, copy)).map((path) => `${path} is lost`) };
  if (!hasMasks(copy)) return kept;

  const leaks = readable.filter((path) => !staysReadable(path, copy)).map((path) => `${path} is readable`);
  return { ...kept, 'has no marker of a masked field anywhere': leaks };
}

/** Lets the client's producer write each key again, as a tombstone with the timestamp of the copied record. */
async function findMisplacedKeys(target: Broker, topic: Topic, keys: ReadonlyMap<number, Key>): Promise<readonly string[]> {
  if (keys.size === 0) return [];
  await writeTombstones(target, topic, keys);

  const stored = await listRecords(target, topic);
  const pairs = [...keys.keys()].map((timestamp) => stored.filter((record) => record.timestamp === timestamp));
  const changedCount = pairs.filter(([a, b]) => !isDeepStrictEqual(a?.key, b?.key)).length;
  const splitCount = pairs.filter(([a, b]) => a?.partition !== b?.partition).length;
  return [
    ...(changedCount === 0 ? [] : [`${changedCount} of ${keys.size} keys have other bytes than the serializer writes`]),
    ...(splitCount === 0 ? [] : [`${splitCount} of ${keys.size} keys are in two partitions`]),
  ];
}

async function judgeTopic(target: Broker, topic: SourceTopic, copy: Copy): Promise<Faults> {
  const isMasked = hasMasks(copy);
  const stored = await listRecords(target, topic);
  const mayBeRefused = isMasked && topic.sample.hasUnknownAny === true;
  const isComplete = isDeepStrictEqual(
    stored.map(({ timestamp }) => timestamp),
    topic.records.map(({ timestamp }) => timestamp),
  );

  const keys = new Map<number, Key>();
  const unreadable: string[] = [];
  for (const [timestamp, result] of await deserialize(target, topic, stored)) {
    const original = topic.originals.get(timestamp);
    if (result === undefined || 'error' in result) unreadable.push(result?.error ?? 'no result');
    else if (isMasked || isDeepStrictEqual(result, original)) keys.set(timestamp, result.key);
    else unreadable.push(`${JSON.stringify(original)} is read as ${JSON.stringify(result)}`);
  }

  // The manual says that masked keys follow Java's hash, which kafkajs has, too, but librdkafka has not.
  const findsItsKeys = staysReadable('key.id', copy) || topic.client.name !== 'Python';
  const ids = stored.flatMap(({ key, value }) => [key.readInt32BE(1), value.readInt32BE(1)]);
  return {
    'has each record': isComplete || mayBeRefused ? [] : [`${stored.length} of ${topic.records.length} records are there`],
    ...judgeMarkers(topic, copy, stored),
    "has the target's schema ids": ids.filter((id) => id < FIRST_TARGET_ID).map((id) => `${id} is an id of the source`),
    [isMasked ? 'can be deserialized' : 'has the same values']: unreadable,
    ...(findsItsKeys && { 'has each key where the producer puts it': await findMisplacedKeys(target, topic, keys) }),
  };
}

/** The two topics of a pair differ only in the shares of their symbols, so the shares among their masks must be equal. */
async function judgeSymbols(target: Broker, topics: readonly Topic[], { name }: Copy): Promise<void> {
  const valuesByPair = new Map<string, string[]>();
  for (const topic of topics) {
    const { pairName } = topic.sample;
    if (pairName === undefined) continue;

    const results = await deserialize(target, topic, await listRecords(target, topic));
    const values = [...results.values()].map((result) => (result && 'value' in result ? result.value : ''));
    valuesByPair.set(pairName, [...(valuesByPair.get(pairName) ?? []), values.toSorted().join()]);
  }

  const faults = [...valuesByPair].filter(([, [first, second]]) => first !== second).map(([pairName]) => pairName);
  checks.check(`${name} has shares of symbols that do not follow the originals`, faults.join('\n') || undefined);
}

async function judgeCopy(source: Broker, allTopics: readonly SourceTopic[], copy: Copy): Promise<void> {
  // A `--mask` refuses a topic in which no record can be masked.
  const topics = allTopics.filter(({ sample }) => copy.masks.length === 0 || sample.hasUnknownAny !== true);
  await using target = await startTarget();
  const flags = [
    ...copy.exceptions.flatMap((field) => ['--mask-all-except', field]),
    ...copy.masks.flatMap((field) => [copy.maskFlag ?? '--mask', field]),
  ];
  const topicFlags = copy.masks.length === 0 ? ['--topic', 'random-*'] : topics.flatMap(({ name }) => ['--topic', name]);
  const args = ['copy', '--from', source.bootstrapServers, ...topicFlags, '--since', 'beginning', ...flags];
  const { code, stdout, stderr } = await startClient(target.bootstrapServers, args, '', false, process.env['MAIN']).done;
  console.log(`${copy.name}: blumfeld ${args.join(' ')}\n${stderr}`.trim());

  let isComplete = true;
  for (const topic of topics) isComplete &&= (await listRecords(target, topic)).length === topic.records.length;
  const codeFault = code === (isComplete ? 0 : 1) ? undefined : `the exit code is ${code}`;
  checks.check(`${copy.name} ends with exit code 0, or with 1 if it lacks a record`, codeFault);
  if (!staysReadable('value.result', copy)) await judgeSymbols(target, topics, copy);

  const paths = new Map(topics.flatMap(({ records }) => records.flatMap(({ markers }) => Object.entries(markers))));
  const listPaths = (line: string): string[] => (line.match(MARKER_PATTERN) ?? []).flatMap((marker) => paths.get(marker) ?? []);
  // The summary lists the names that no schema describes, so that a flag can name them.
  const printed = `${stdout.toString()}${stderr}`
    .split('\n')
    .flatMap((line) => listPaths(line).filter((path) => !line.startsWith('  left out') || !path.endsWith('.*')));
  const shownSecrets = printed.filter((path) => !staysReadable(path, copy));
  if (flags.length > 0) checks.check(`${copy.name} prints no masked marker`, shownSecrets.join('\n') || undefined);

  const faultsByCheck = new Map<string, string[]>();
  for (const topic of topics) {
    const results = await judgeTopic(target, topic, copy).catch((error: unknown) => ({ 'can be judged': [String(error)] }));
    for (const [check, faults] of Object.entries(results)) {
      const name = `${copy.name} of ${topic.client.name}'s ${topic.sample.format} ${check}`;
      const lines = [...new Set(faults)].map((fault) => `${topic.name}: ${fault.slice(0, 500)}`);
      faultsByCheck.set(name, [...(faultsByCheck.get(name) ?? []), ...lines]);
    }
  }
  for (const [name, faults] of faultsByCheck) checks.check(name, faults.join('\n') || undefined);
}

/** `compat/run` keeps this folder after a failure. */
function saveSample({ name, sample }: Topic): void {
  const folder = process.env['COMPAT_LOGS'];
  if (folder !== undefined) writeFileSync(join(folder, `${name}.json`), JSON.stringify(sample, null, 2));
}

async function judgeCopies([javaProgram = '', pythonProgram = '', nodeProgram = '']: readonly string[]): Promise<void> {
  await using source = await Broker.start({ port: 0, schemaRegistry: true });
  await using java = startProgram('Java', javaProgram);
  await using python = startProgram('Python', pythonProgram);
  await using node = startProgram('Node.js', nodeProgram);

  const topics: SourceTopic[] = [];
  for (const topic of await createTopics({ java, python, node }, pick, source)) {
    saveSample(topic);
    try {
      topics.push(await fillTopic(source, topic));
    } catch (error) {
      checks.check(`${topic.name} is filled`, String(error));
    }
  }

  const copies: readonly Copy[] = [
    { name: 'a plain copy', exceptions: [], masks: [] },
    { name: 'a copy with masked fields', exceptions: [], masks: ['value.id', 'value.result', 'header.link'] },
    { name: 'a copy with pseudonyms', exceptions: [], masks: ['value.id', 'header.link'], maskFlag: '--pseudonym' },
    { name: 'a copy with masked keys', exceptions: ['value.id', ...pickExceptions(topics)], masks: [] },
    { name: 'a masked copy with readable keys', exceptions: ['key', 'header.trace', ...pickExceptions(topics)], masks: [] },
  ];
  for (const copy of copies) await judgeCopy(source, topics, copy);
}

console.log(`SEED=${SEED}`);
process.env['BLUMFELD_MASK_KEY'] = String(SEED);
await judgeCopies(process.argv.slice(2)).catch((error: unknown) => checks.broke('the judge', error));
checks.end();
