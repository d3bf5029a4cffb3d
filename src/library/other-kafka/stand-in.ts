/** Takes the place of the node in a `Broker` if BLUMFELD_KAFKA is set. */
import { escapeMultilineText } from '../../basics/control-characters.ts';
import { Faults } from '../../lab/faults.ts';
import { NeedsBlumfeld } from '../../other-kafka/needs-blumfeld.ts';
import { createExternalKafkaSource } from '../../other-kafka/source.ts';
import { Refusal } from '../../wire/refusal.ts';
import { formatProcessName } from '../../world/node/node-claimant.ts';
import { NodeRandom } from '../../world/node/node-random.ts';
import { VirtualClock } from '../../world/virtual-clock.ts';
import type { BrokerSources } from '../options.ts';
import { type ExternalKafkaFixture, openExternalKafkaFixture } from './fixture.ts';
import type { BrokerTarget } from '../broker-node.ts';
import { buildBrokersReport, buildExternalClusterReport } from '../../lab/failure-report.ts';

/**
 * Identifies this thread in the lock on the external Kafka. Each thread loads this file once, and
 * so gets its own id.
 */
const THREAD_ID = new NodeRandom().bytes(8).toString('hex');
/**
 * The key of a property on `process.stderr` that holds the last notice, so that it is printed once.
 * Jest loads this file again for each test file, but gives all of them the same stream.
 */
const LAST_ANNOUNCEMENT_KEY = Symbol.for('blumfeld.announced');

const printNotice = (message: string): void =>
  void process.stderr.write(`Blumfeld: ${escapeMultilineText(message)}\n`);

function throwNeedsBlumfeld(feature: string, requiredCapability?: string): never {
  throw new NeedsBlumfeld(feature, undefined, requiredCapability);
}

/**
 * An external Kafka cannot inject faults, so adding one throws. The calls with which tests clean up
 * succeed, since there is nothing to undo.
 */
class UnsupportedFaults extends Faults {
  override on = (): never => throwNeedsBlumfeld('a fault', 'faults');
}

class UnsupportedClock extends VirtualClock {
  override now = (): never => throwNeedsBlumfeld('time.now()', 'the clock');
  override advance = async (): Promise<never> => throwNeedsBlumfeld('time.advance()', 'the clock');
  override timeAfter = (): never => throwNeedsBlumfeld('time.timeAfter()', 'the clock');
}

export async function createExternalKafkaTarget(
  envValue: string,
  options: BrokerSources,
): Promise<BrokerTarget> {
  const fixture = await openExternalKafkaFixture(envValue, options, {
    threadId: THREAD_ID,
    label: formatProcessName(process.pid),
    log: printNotice,
  });

  if (Reflect.get(process.stderr, LAST_ANNOUNCEMENT_KEY) !== fixture.kafkaInUseNotice) {
    printNotice(fixture.kafkaInUseNotice);
  }
  Reflect.set(process.stderr, LAST_ANNOUNCEMENT_KEY, fixture.kafkaInUseNotice);

  const { bootstrapServers, control, schemaRegistryUrl } = fixture;
  const stopController = new AbortController();
  let stopPromise: Promise<void> | undefined;
  const requireCluster = (): ExternalKafkaFixture['cluster'] => {
    if (stopPromise === undefined) return fixture.cluster;
    throw new Refusal('conflict', 'the broker has been stopped; start another one');
  };

  const urls = { controlUrl: control?.url, controlToken: control?.token, schemaRegistryUrl };
  return {
    addresses: { bootstrapServers, ca: undefined, caFile: undefined, ...urls },
    ids: fixture,
    faults: new UnsupportedFaults(),
    time: new UnsupportedClock(),
    get isRunning() {
      return stopPromise === undefined;
    },
    requireInProcess: throwNeedsBlumfeld,
    listRunningBrokers: () => [],
    getInspectionSource: async () => ({
      ...createExternalKafkaSource(requireCluster().readOnlyKafka, requireCluster()),
      shutdownSignal: stopController.signal,
      warn: fixture.cluster.warnOnce,
    }),
    applyChange: (change) => change(requireCluster().kafka),
    setUpStore: {
      snapshot: (name) => requireCluster().save(name),
      restore: (name) => requireCluster().restore(name),
    },
    settle: () => requireCluster().waitUntilChangesVisible(),
    reset: () => requireCluster().reset(),
    clear: () => requireCluster().clear(),
    explain: (question) => requireCluster().explain(question),
    report: (reportOptions) =>
      stopPromise === undefined
        ? buildExternalClusterReport(requireCluster(), reportOptions)
        : buildBrokersReport([]),
    stop: () => {
      stopController.abort();
      stopPromise ??= fixture.stop();
      return stopPromise;
    },
  };
}
