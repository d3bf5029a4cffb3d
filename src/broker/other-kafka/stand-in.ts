/** Takes the place of the node in a `Broker` if BLUMFELD_KAFKA is set. */
import { escapeMultilineText } from '../../basics/control-characters.ts';
import { Faults } from '../../lab/faults.ts';
import { NeedsBlumfeld } from '../../other-kafka/needs-blumfeld.ts';
import { sourceOfOtherKafka } from '../../other-kafka/source.ts';
import { Refusal } from '../../wire/refusal.ts';
import { nameOfProcess } from '../../world/node-claimant.ts';
import { NodeRandom } from '../../world/node-random.ts';
import { VirtualClock } from '../../world/virtual-clock.ts';
import type { BrokerSources } from '../options.ts';
import { type Fixture, openFixture } from './fixture.ts';
import type { BrokerTarget } from '../broker-node.ts';
import { buildBrokersReport, buildExternalClusterReport } from '../../lab/report.ts';

/** Each thread loads this file once. */
const THREAD = new NodeRandom().bytes(8).toString('hex');
/** Jest loads this file for each test file, but gives all of them the same stream. */
const ANNOUNCED = Symbol.for('blumfeld.announced');

const say = (sentence: string): void => void process.stderr.write(`Blumfeld: ${escapeMultilineText(sentence)}\n`);

function needsBlumfeld(what: string, need?: string): never {
  throw new NeedsBlumfeld(what, undefined, need);
}

/** The calls with which tests clean up succeed, since there is nothing to undo. */
class NoFaults extends Faults {
  override on = (): never => needsBlumfeld('a fault', 'faults');
}

class NoClock extends VirtualClock {
  override now = (): never => needsBlumfeld('time.now()', 'the clock');
  override advance = async (): Promise<never> => needsBlumfeld('time.advance()', 'the clock');
  override timeAfter = (): never => needsBlumfeld('time.timeAfter()', 'the clock');
}

export async function standInFor(variable: string, options: BrokerSources): Promise<BrokerTarget> {
  const fixture = await openFixture(variable, options, { thread: THREAD, label: nameOfProcess(process.pid), say });
  if (Reflect.get(process.stderr, ANNOUNCED) !== fixture.announcement) say(fixture.announcement);
  Reflect.set(process.stderr, ANNOUNCED, fixture.announcement);
  const { bootstrapServers, control, schemaRegistryUrl } = fixture;
  const ending = new AbortController();
  let stopped: Promise<void> | undefined;
  const cluster = (): Fixture['cluster'] => {
    if (stopped === undefined) return fixture.cluster;
    throw new Refusal('conflict', 'the broker has been stopped; start another one');
  };
  const urls = { controlUrl: control?.url, controlToken: control?.token, schemaRegistryUrl };
  return {
    addresses: { bootstrapServers, ca: undefined, caFile: undefined, ...urls },
    ids: fixture,
    faults: new NoFaults(),
    time: new NoClock(),
    get isRunning() {
      return stopped === undefined;
    },
    own: needsBlumfeld,
    brokers: () => [],
    source: async () => ({ ...sourceOfOtherKafka(cluster().reader), shutdownSignal: ending.signal }),
    settle: () => cluster().settle(),
    reset: () => cluster().reset(),
    clear: () => cluster().clear(),
    explain: (question) => cluster().explain(question),
    report: (given) => (stopped === undefined ? buildExternalClusterReport(cluster(), given) : buildBrokersReport([])),
    stop: () => {
      ending.abort();
      return (stopped ??= fixture.stop());
    },
  };
}
