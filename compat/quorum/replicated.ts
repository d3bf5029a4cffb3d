/**
 * Tests brokers of Apache Kafka and Blumfeld in one cluster while clients run. Each broker is shut down and restarted, and killed
 * and restarted. Also, a partition is moved away from each broker and back.
 */
import { SUPPORTED_FEATURES } from '../../src/machine/metadata/features.ts';
import type { BrokerName } from '../brokers.ts';
import type { Checks } from '../checks.ts';
import { Admin } from './admin.ts';
import { type Act, underLoad } from './load.ts';
import type { Nodes } from '../nodes.ts';
import { nodesOf } from './shape.ts';
import { METADATA_VERSION } from '../../src/wire/special-values.ts';

export interface ReplicatedOptions {
  /** The number of controllers. Default: 1. */
  readonly controllers?: number;
  /** The software of each broker. Default: one broker of Apache Kafka and two of Blumfeld. */
  readonly brokers?: readonly BrokerName[];
  /** If true, each broker gets only one of the faults. */
  readonly isQuick?: boolean;
  readonly formatting?: readonly string[];
  readonly hasListedVoters?: boolean;
  /** If true, metadata.version is upgraded to the newest release during the test. */
  readonly raisesMetadata?: boolean;
}

export async function replicated(
  checks: Checks,
  jars: string,
  folder: string,
  seed: number,
  o: ReplicatedOptions = {},
): Promise<void> {
  const { isQuick = false, hasListedVoters = false, raisesMetadata = false, formatting = [] } = o;
  const { controllers = 1, brokers = ['Apache Kafka', 'Blumfeld', 'Blumfeld'] } = o;
  const nodes = await nodesOf(jars, folder, { controllers, brokers, hasListedVoters, formatting }).open();
  const admin = new Admin(nodes);
  const losses = nodes.brokerIds.map((id) => lossesOf(nodes, admin, id));
  const chosen = isQuick ? losses.map((acts, i) => acts.slice(i % acts.length, (i % acts.length) + 1)) : losses;
  try {
    await underLoad(checks, nodes, seed, [
      leadersOfBothKinds(nodes, admin),
      ...(raisesMetadata ? [raised(admin)] : []),
      ...chosen.flat(),
    ]);
    const said = nodes.brokerIds.map((id) => nodes.saidBy(id)).join('');
    const isTold =
      /missing: broker \d/.test(said) && said.includes('every replica of the partitions that this broker leads is in sync again');
    checks.check('Blumfeld says which replicas were missing, and when they were back', isTold ? undefined : said);
  } finally {
    admin.close();
    await nodes.end();
  }
}

const leadersOfBothKinds = (nodes: Nodes, admin: Admin): Act => ({
  title: 'leaders of both kinds',
  run: async (events) => {
    const leaders = await admin.leaders(new Set(events.map(({ topic }) => topic)));
    const kinds = new Set(leaders.map((id) => nodes.kindOf(id)));
    if (kinds.size < 2) throw new Error(`all partitions are led by ${[...kinds].join()}`);
  },
});

/** Upgrades metadata.version. This also changes the versions of requests between brokers and of metadata records. */
const raised = (admin: Admin): Act => ({
  title: 'metadata.version is raised',
  run: () => admin.raise(METADATA_VERSION, SUPPORTED_FEATURES.get(METADATA_VERSION)?.max ?? 0),
});

function lossesOf(nodes: Nodes, admin: Admin, id: number): readonly Act[] {
  const who = `broker ${id} (${nodes.kindOf(id)})`;
  const others = nodes.brokerIds.filter((other) => other !== id);
  return [
    {
      title: `${who} is stopped and comes back`,
      run: async () => {
        await nodes.stop(id);
        await nodes.start(id);
      },
    },
    {
      title: `${who} leads again, is killed and comes back`,
      run: async () => {
        await admin.preferLeaders();
        await nodes.kill(id);
        await nodes.start(id);
      },
    },
    {
      title: `a partition moves away from ${who} and returns`,
      run: async ([first]) => {
        if (first === undefined) return;
        await admin.reassign(first, others);
        await admin.reassign(first, [id, ...others]);
        await admin.preferLeaders();
      },
    },
  ];
}
