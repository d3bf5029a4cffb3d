/** The control interface of a fixture that uses another Kafka, for the libraries for Java and Python. */
import { buildExternalClusterReport } from '../lab/report.ts';
import type { SchemaRegistry } from '../registry/client/schema-registry.ts';
import { NeedsBlumfeld } from '../other-kafka/needs-blumfeld.ts';
import type { OtherKafka } from '../other-kafka/other-kafka.ts';
import { sourceOfOtherKafka } from '../other-kafka/source.ts';
import type { HttpHandler } from '../world/http.ts';
import type { Actor } from './acting.ts';
import { type CommonOptions, control } from './control.ts';
import { Failure } from './failure.ts';
import { type Checked, type Operation, worksWithAnyKafka } from './operation.ts';

/** The library for Java gives this prefix to its snapshots of the data with which each test of a class begins. */
const SEED = 'before-each';

const keyOf = ({ method, path }: Operation): string => `${method} ${path}`;

function seedName({ parameters }: Checked): string {
  const { name } = parameters as { readonly name: string };
  if (!name.startsWith(SEED)) throw new NeedsBlumfeld(`the snapshot ${name}`, undefined, 'snapshots');
  return name;
}

/** By `keyOf`. The calls with which tests clean up succeed, since there is nothing to undo. */
const ownOperations = (cluster: OtherKafka): Readonly<Record<string, (input: Checked) => unknown>> => ({
  'POST reset': () => cluster.reset(),
  'POST clear': () => cluster.clear(),
  'GET snapshots': () => ({ snapshots: cluster.saved.map((one) => ({ ...one, sizeBytes: 0 })) }),
  'PUT snapshots/{name}': (input) => cluster.save(seedName(input)),
  'POST snapshots/{name}/restore': (input) => cluster.restore(seedName(input)),
  'POST undo': () => ({}),
  'GET faults': () => ({ faults: [] }),
  'DELETE faults': () => ({ removed: 0 }),
  'POST time/reset': () => ({ now: cluster.kafka.clock.now() }),
  'GET explain': ({ parameters }) => cluster.explain(parameters),
  'GET report': ({ parameters }) => buildExternalClusterReport(cluster, parameters),
  'GET explain/reset': () => ({ text: cluster.disturbance, causes: [], recoveries: [] }),
});

export function controlOfOtherKafka(
  cluster: OtherKafka,
  registry: SchemaRegistry | undefined,
  common: CommonOptions,
): HttpHandler {
  const own = ownOperations(cluster);
  const perform = async (operation: Operation, input: Checked): Promise<unknown> => {
    const run = own[keyOf(operation)];
    if (run !== undefined) return (await run(input)) ?? {};
    if (!worksWithAnyKafka(operation)) throw needed(operation);
    await cluster.settle();
    const kafka = operation.changes ? cluster.kafka : cluster.reader;
    if (operation.runsOn === 'source') return operation.run(sourceOfOtherKafka(kafka), input);
    if (operation.runsOn === 'broker or kafka') return operation.runOnKafka(kafka, input);
    const answer = operation.runsOn === 'kafka' ? await operation.run(kafka, input) : undefined;
    if (operation.changesMetadata === true) await cluster.settle();
    return answer;
  };
  const actor: Actor = {
    id: -1,
    isElsewhere: true,
    act: (operation, input) =>
      perform(operation, input).catch((error: unknown) => {
        throw error instanceof NeedsBlumfeld ? new Failure(error.code, error.message, { need: error.need }) : error;
      }),
  };
  const anyKafka = { allowsChanges: true, isFixture: true };
  return control({ ...common, actors: [actor], isCluster: false, anyKafka, registry });
}

/** By the first segment of a path. */
const NEEDS: Readonly<Record<string, string>> = {
  faults: 'faults',
  time: 'the clock',
  snapshots: 'snapshots',
  requests: 'recorded requests',
};

const needed = ({ summary, path }: Operation): NeedsBlumfeld =>
  new NeedsBlumfeld(`the function "${summary}"`, undefined, NEEDS[path.split('/')[0] ?? '']);
