/**
 * Compares how Apache Kafka's InternalTopicManager (`TopologyAnswers.java`) and Blumfeld process thousands of random topologies
 * with random topics. The tasks, the internal topics to create, and the errors must be equal.
 * `node build/compat/streams/beside/topologies.js [TOPOLOGIES]`
 * The output contains the seed, and SEED replays the run.
 */
import { configureTopology } from '../../../src/machine/group/streams/configured-topology.ts';
import { isGroupRequestError } from '../../../src/machine/group/refusal.ts';
import { type Subtopology, fromTopologyValue } from '../../../src/machine/group/streams/topology.ts';
import { randomOf, SEED } from '../../../test/support/property.ts';
import { Checks } from '../../checks.ts';
import { compareAnswers, type Question } from './questions.ts';
import { ACCEPTED } from '../../apache-kafka/accepted.ts';
import { jarsOf } from '../../apache-kafka/java.ts';

const SOURCE = 'compat/streams/beside/TopologyAnswers.java';
const MOST_PARTITIONS = 4;
const MOST_SUBTOPOLOGIES = 5;
const NAMES = ['a', 'b', 'c', 'orders', 'payments'];

const jars = jarsOf('broker');
const [count = '20000'] = process.argv.slice(2);
console.log(`SEED=${SEED}`);
const random = randomOf(SEED);
const below = (bound: number): number => Math.floor(random() * bound);
const some = <T>(all: readonly T[], chance: number): T[] => all.filter(() => random() < chance);

const internal = (name: string, partitions = 0) => ({ name, partitions, replicationFactor: 0, topicConfigs: [] });

/** Returns a random topology. Usually it is an acyclic graph. Sometimes it has a cycle, or a topic to which no node writes. */
function subtopologies(): Subtopology[] {
  const size = 1 + below(MOST_SUBTOPOLOGIES);
  const isWild = below(8) === 0;
  const reads = Array.from({ length: size }, (_unused, at) =>
    some(['x', 'y'], at === 0 && !isWild ? 0 : 0.4).map((which) =>
      internal(`${which}-${at}`, below(4) === 0 ? 1 + below(MOST_PARTITIONS) : 0),
    ),
  );
  return reads.map((repartitionSourceTopics, at) => {
    const sourceTopics = some(NAMES, repartitionSourceTopics.length === 0 && !isWild ? 0.5 : 0.2);
    const later = reads.flatMap((topics, other) => (other > at || isWild ? topics.map(({ name }) => name) : []));
    const joined = below(2) === 0;
    const group = {
      sourceTopics: some([...sourceTopics.keys()], 0.8),
      sourceTopicRegex: [],
      repartitionSourceTopics: some([...repartitionSourceTopics.keys()], 0.8),
    };
    return {
      subtopologyId: `${at}`,
      sourceTopics,
      sourceTopicRegex: [],
      repartitionSinkTopics: some(later, isWild ? 0.3 : 0.8),
      repartitionSourceTopics,
      stateChangelogTopics: some(['s', 't'], 0.3).map((which) => internal(`${which}-${at}`)),
      copartitionGroups: joined ? [group] : [],
    };
  });
}

function question(): Question {
  const own = subtopologies();
  const ofApplication = own
    .flatMap((one) => [...one.repartitionSourceTopics, ...one.stateChangelogTopics])
    .map(({ name }) => name);
  const isSame = below(2) === 0 ? 1 + below(MOST_PARTITIONS) : undefined;
  const existing = [...some(NAMES, 0.97), ...some(ofApplication, below(3) === 0 ? 0.5 : 0)];
  const topics = new Map(existing.map((name) => [name, isSame ?? 1 + below(MOST_PARTITIONS)]));
  const named = (name: string) => {
    const partitions = topics.get(name);
    return partitions === undefined ? undefined : { id: name, name, partitions, racksOf: () => [] };
  };
  const found = configureTopology(fromTopologyValue({ epoch: 0, subtopologies: own }), {
    metadataRevision: 1,
    getByName: named,
    getById: named,
  });
  const asked = { topics: Object.fromEntries(topics), subtopologies: own };
  if (isGroupRequestError(found)) return { asked, ours: found };
  const { notReadyStatus } = found;
  const tasks = Object.fromEntries([...(found.subtopologies ?? [])].map(([id, one]) => [id, one.taskCount]));
  const toCreate = found.topicsToCreate.map(({ name, partitions }) => `${name} ${partitions}`);
  return {
    asked,
    ours: { tasks, toCreate, ...(notReadyStatus && { status: notReadyStatus.statusCode, detail: notReadyStatus.statusDetail }) },
  };
}

const isUnasked = ({ asked }: Question): boolean =>
  ACCEPTED.some(({ what, how }) => what === 'topologies' && typeof how === 'object' && 'unasked' in how && how.unasked(asked));

const questions = Array.from({ length: Number(count) }, question).filter((one) => !isUnasked(one));
const checks = new Checks();
await compareAnswers(checks, `${questions.length} topologies beside their topics`, [jars, SOURCE], questions);
checks.end();
