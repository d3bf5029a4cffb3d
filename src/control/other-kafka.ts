/**
 * The control interface for a test fixture that uses another Kafka instead of Blumfeld. Blumfeld's
 * test libraries for Java and Python call it.
 */
import { buildExternalClusterReport } from '../lab/failure-report.ts';
import type { SchemaRegistry } from '../registry/client/schema-registry.ts';
import { NeedsBlumfeld } from '../other-kafka/needs-blumfeld.ts';
import type { OtherKafka } from '../other-kafka/other-kafka.ts';
import { createExternalKafkaSource } from '../other-kafka/source.ts';
import type { HttpHandler } from '../world/http.ts';
import type { ControlledBroker } from './controlled-broker.ts';
import { type SharedControlOptions, createControlHandler } from './control.ts';
import { Failure } from './failure.ts';
import { type ValidatedInput, type Operation, worksWithAnyKafka } from './operation.ts';

/**
 * Blumfeld's test libraries for Java and Python save the data with which each test begins as a
 * snapshot with this prefix. These are the only snapshots that work with another Kafka.
 */
const SEED_SNAPSHOT_PREFIX = 'before-each';

const toRouteKey = ({ method, path }: Operation): string => `${method} ${path}`;

function requireSeedSnapshotName({ parameters }: ValidatedInput): string {
  const { name } = parameters as { readonly name: string };
  if (!name.startsWith(SEED_SNAPSHOT_PREFIX)) {
    throw new NeedsBlumfeld(`the snapshot ${name}`, undefined, 'snapshots');
  }
  return name;
}

/**
 * Replacements for operations, keyed by `toRouteKey`. The calls with which tests clean up faults
 * and the clock succeed, since another Kafka has nothing of that to undo.
 */
const createOverrides = (
  cluster: OtherKafka,
): Readonly<Record<string, (input: ValidatedInput) => unknown>> => ({
  'POST reset': () => cluster.reset(),
  // Unlike a reset, this keeps the topics, and deletes their records.
  'POST clear': () => cluster.clear(),
  'GET snapshots': () => ({
    snapshots: cluster.savedSnapshots.map((snapshot) => ({ ...snapshot, sizeBytes: 0 })),
  }),
  'PUT snapshots/{name}': (input) => cluster.save(requireSeedSnapshotName(input)),
  'POST snapshots/{name}/restore': (input) => cluster.restore(requireSeedSnapshotName(input)),
  // Does nothing here. A Blumfeld broker would remove faults and recorded requests, and reset its
  // clock.
  'POST undo': () => ({}),
  'GET faults': () => ({ faults: [] }),
  'DELETE faults': () => ({ removed: 0 }),
  'POST time/reset': () => ({ now: cluster.kafka.clock.now() }),
  'GET explain': ({ parameters }) => cluster.explain(parameters),
  'GET report': ({ parameters }) => buildExternalClusterReport(cluster, parameters),
  'GET explain/reset': () => ({
    text: cluster.interruptedClientsWarning,
    causes: [],
    recoveries: [],
  }),
});

export function createExternalKafkaControlHandler(
  cluster: OtherKafka,
  registry: SchemaRegistry | undefined,
  commonOptions: SharedControlOptions,
): HttpHandler {
  const overridesByRoute = createOverrides(cluster);

  const runOperation = async (operation: Operation, input: ValidatedInput): Promise<unknown> => {
    const runOverride = overridesByRoute[toRouteKey(operation)];
    if (runOverride !== undefined) return (await runOverride(input)) ?? {};
    if (!worksWithAnyKafka(operation)) throw createUnsupportedError(operation);

    await cluster.waitUntilChangesVisible();
    const kafka = operation.isMutating ? cluster.kafka : cluster.readOnlyKafka;
    if (operation.runsOn === 'inspectionSource') {
      return operation.run(
        { ...createExternalKafkaSource(kafka, cluster), warn: cluster.warnOnce },
        input,
      );
    }
    if (operation.runsOn === 'brokerOrKafka') return operation.runOnExternalKafka(kafka, input);

    const response = operation.runsOn === 'kafka' ? await operation.run(kafka, input) : undefined;
    if (operation.changesMetadata === true) await cluster.waitUntilChangesVisible();
    return response;
  };

  const broker: ControlledBroker = {
    id: -1,
    isRemote: true,
    runOperation: (operation, input) =>
      runOperation(operation, input).catch((error: unknown) => {
        if (!(error instanceof NeedsBlumfeld)) throw error;
        throw new Failure(error.code, error.message, { need: error.need });
      }),
  };

  const externalKafka = { allowsChanges: true, isFixture: true };
  return createControlHandler({
    ...commonOptions,
    brokers: [broker],
    isCluster: false,
    externalKafka,
    registry,
  });
}

/** The feature that an error names as missing, by the first segment of the operation's path. */
const FEATURE_BY_PATH_SEGMENT: Readonly<Record<string, string>> = {
  faults: 'faults',
  time: 'the clock',
  snapshots: 'snapshots',
  requests: 'recorded requests',
};

function createUnsupportedError({ summary, path }: Operation): NeedsBlumfeld {
  const [firstSegment = ''] = path.split('/');
  const feature = FEATURE_BY_PATH_SEGMENT[firstSegment];
  return new NeedsBlumfeld(`the function "${summary}"`, undefined, feature);
}
