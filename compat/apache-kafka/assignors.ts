/**
 * Compares Blumfeld's assignors with Apache Kafka's (`GroupAnswers.java`) for thousands of random groups. Also compares the
 * hashes of random topics, and the replica placement in random clusters.
 *
 * The assignments of `range` must be equal. Those of `uniform` must be equal if the members subscribe to different topics. If all
 * members subscribe to the same topics, the result of `uniform` depends on the order of a hash table. Only the number of
 * partitions of each member and the number of moved partitions must then be equal.
 *
 * `node build/compat/apache-kafka/assignors.js [GROUPS]`
 * The output contains the seed, and SEED replays the run.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Assignment } from '../../src/machine/group/assignor/assignor.ts';
import { findAssignor } from '../../src/machine/group/assignor/table.ts';
import { computeGroupHash, computeTopicHash } from '../../src/machine/group/metadata-hash.ts';
import { StripedReplicaPlacer } from '../../src/machine/metadata/replica-stripes.ts';
import { numbersFrom, randomOf, SEED } from '../../test/support/property.ts';
import { movedPartitions, RandomGroup, sizeOf } from '../../test/support/random-group.ts';
import { Checks } from '../checks.ts';
import { jarsOf, java } from './java.ts';

const SOURCE = 'compat/apache-kafka/GroupAnswers.java';
const CHANGES_OF_GROUP = 8;
const GROUPS_PER_HASH = 8;

interface Question {
  readonly kind: string;
  readonly asked: unknown;
  readonly ours: unknown;
  /** Selects the part of a response that must be equal. */
  readonly comparable: (answer: unknown) => unknown;
}

const everything = (answer: unknown): unknown => answer;

const plain = (assignment: Assignment | undefined): Record<string, number[]> =>
  Object.fromEntries([...(assignment ?? [])].map(([topicId, partitions]) => [topicId, [...partitions].sort((a, b) => a - b)]));

const assignmentFrom = (answer: Record<string, number[]>): Assignment =>
  new Map(Object.entries(answer).map(([topicId, partitions]) => [topicId, new Set(partitions)]));

/** Runs Blumfeld's assignor. Returns the input and the result, for a comparison with Apache Kafka's assignor. */
function assigned(assignor: string, group: RandomGroup): Question {
  const { isHomogeneous } = group;
  const members = new Map(group.members);
  const memberIds = [...members.keys()];
  const assignments = findAssignor(assignor)?.(group);
  if (assignments === undefined) throw new Error(`unknown assignor ${assignor}`);
  const asked = {
    assignor,
    isHomogeneous,
    partitions: Object.fromEntries(group.topicIds.map((topicId) => [topicId, group.getPartitionCount(topicId)])),
    members: [...members].map(([memberId, { instanceId, topicIds, assignment }]) => ({
      memberId,
      instanceId,
      topicIds: [...topicIds],
      assignment: plain(assignment),
    })),
  };
  group.accept(assignments);
  const balance = (answer: unknown): unknown => {
    const next = (answer as Record<string, number[]>[]).map(assignmentFrom);
    const byMember = new Map(next.map((assignment, index) => [memberIds[index] ?? '', assignment]));
    return { sizes: next.map(sizeOf).sort((a, b) => a - b), moved: movedPartitions(members, byMember) };
  };
  return {
    kind: `groups with ${assignor}${isHomogeneous ? '' : ', different subscriptions'}`,
    asked,
    ours: memberIds.map((memberId) => plain(assignments.get(memberId))),
    comparable: assignor === 'uniform' && isHomogeneous ? balance : everything,
  };
}

const LETTERS = 'abcXYZ019._-'.split('');
const LETTERS_OF_RACKS = [...LETTERS, 'é', '東', '\u{1F5C4}'];

/** Includes short, medium and long inputs, because the hash function treats them differently. */
function hashed(random: () => number): Question {
  const below = (bound: number): number => Math.floor(random() * bound);
  const word = (letters: readonly string[], most: number): string =>
    Array.from({ length: 1 + below(most) }, () => letters[below(letters.length)]).join('');
  const topics = Array.from({ length: below(random() < 0.5 ? 4 : 40) }, (_, index) => {
    const rackCount = below(4);
    const racks = Array.from({ length: 1 + below(random() < 0.9 ? 12 : 300) }, () =>
      Array.from({ length: rackCount }, () => word(LETTERS_OF_RACKS, 12)),
    );
    const id = Buffer.from(Array.from({ length: 16 }, () => below(256))).toString('base64url');
    return { name: `${word(LETTERS, random() < 0.8 ? 20 : 240)}${index}`, id, racks };
  });
  const hashes = new Map(
    topics.map(({ name, id, racks }) => [
      name,
      computeTopicHash({ id, name, partitions: racks.length, racksOf: (index) => racks[index] ?? [] }),
    ]),
  );
  const ours = {
    topics: Object.fromEntries([...hashes].map(([name, hash]) => [name, String(hash)])),
    group: String(computeGroupHash(hashes)),
  };
  return { kind: 'groups whose topics are hashed', asked: { topics }, ours, comparable: everything };
}

/** With at most this many racks, a Java hash table returns them in alphabetical order. */
const RACKS = [null, ...'abcdefgh'.split('')];

/** Generates random clusters. Their racks differ in size, some brokers have no rack, and some are fenced. */
function placed(random: () => number): Question {
  const below = (bound: number): number => Math.floor(random() * bound);
  const racks = RACKS.slice(below(2), 2 + below(RACKS.length - 1));
  const fencedShare = random() < 0.5 ? 0 : random();
  const brokers = Array.from({ length: 1 + below(12) }, (_, index) => ({
    id: index * 3 + below(3),
    rack: racks[below(racks.length)] ?? null,
    fenced: index > 0 && random() < fencedShare,
  })).sort(() => random() - 0.5);
  const wanted = { partitions: 1 + below(40), replicationFactor: 1 + below(brokers.length), seed: below(2 ** 31) };
  const stripes = new StripedReplicaPlacer(brokers, numbersFrom(wanted.seed));
  const ours = Array.from({ length: wanted.partitions }, () => stripes.next(wanted.replicationFactor));
  return { kind: 'clusters with new partitions', asked: { brokers, ...wanted }, ours, comparable: everything };
}

/** Generates groups that change repeatedly. Sometimes a group also changes its assignor. */
function* questions(groups: number): Generator<Question> {
  const random = randomOf(SEED);
  for (let number = 0; number < groups / CHANGES_OF_GROUP; number++) {
    const group = new RandomGroup(random);
    let assignor = random() < 0.7 ? 'uniform' : 'range';
    for (let change = 0; change < CHANGES_OF_GROUP; change++) {
      yield assigned(assignor, group);
      group.change();
      if (random() < 0.1) assignor = assignor === 'range' ? 'uniform' : 'range';
    }
  }
  for (let number = 0; number < groups / GROUPS_PER_HASH; number++) {
    yield hashed(random);
    yield placed(random);
  }
}

const jars = jarsOf('broker');
const [groups = '8000'] = process.argv.slice(2);
console.log(`SEED=${SEED}`);
const checks = new Checks();
const all = [...questions(Number(groups))];
const input = Buffer.from(all.map(({ asked }) => `${JSON.stringify(asked)}\n`).join(''));
const { code, stdout, stderr } = await java(jars, SOURCE, [], input);
if (code !== 0) checks.check('Apache Kafka answers', `code ${code}: ${stderr}`);
const answers = stdout.toString().split('\n');
for (const kind of new Set(all.map((question) => question.kind))) {
  const those = [...all.entries()].filter(([, question]) => question.kind === kind);
  const different = those.flatMap(([index, { asked, ours, comparable }]) => {
    const theirs: unknown = JSON.parse(answers[index] || 'null');
    if (theirs !== null && isDeepStrictEqual(comparable(theirs), comparable(ours))) return [];
    return [`${JSON.stringify(asked)}\n  Apache Kafka: ${answers[index]}\n  Blumfeld:     ${JSON.stringify(ours)}`];
  });
  const fault = different.length === 0 ? undefined : `${different.length} differ. The shortest is ${shortest(different)}`;
  checks.check(`${those.length} ${kind}`, fault);
}
checks.end();

function shortest(texts: readonly string[]): string | undefined {
  return [...texts].sort((a, b) => a.length - b.length)[0];
}
