/** pairs.js CLIENTS: checks that no delay hides the race of another. CLIENTS is as for main.js. */
import { OPTIONAL_DELAYS, USUAL_DELAYS } from '../../src/lab/worst-case/selection.ts';
import { Broker } from '../../src/library/broker.ts';
import { FEW_PARTITIONS } from '../../test/support/one-transaction.ts';
import { Checks } from '../checks.ts';
import { ACKS_ALL, type Client, startClient } from './client.ts';
import { type Program, PROGRAMS } from './programs.ts';

/** By program, the delays that may hide its race, unless it also fails without the mode. The reference lists them. */
const HIDING_DELAYS: Readonly<Record<string, readonly string[]>> = {
  'end-after-acks-1': ['list-offsets'],
  'reply-before-acknowledgement': ['fetch'],
  'send-after-assign': ['produce'],
  'send-without-flush': ['list-offsets'],
  'two-writes-in-one-fetch': ['produce', 'acknowledgement'],
};

/** On a busy machine, a client can be too slow to meet a delay. */
const MAX_ATTEMPTS = 3;

const only = new RegExp(process.env['ONLY'] ?? '');
const checks = new Checks();
let round = 0;

async function runCareless(client: Client, { name, otherAcks }: Program, worstCase: string | false): Promise<string> {
  await using broker = await Broker.start({ port: 0, worstCase, settings: FEW_PARTITIONS, logLevel: 'error' });
  // A write with acks=1 meets more delays.
  return await client.run(name, 'careless', ++round, broker.bootstrapServers, otherAcks?.[0] ?? ACKS_ALL);
}

async function showsRace(client: Client, program: Program, worstCase: string | false): Promise<boolean> {
  return program.failure?.test(await runCareless(client, program, worstCase)) === true;
}

async function checkPairs(client: Client, program: Program): Promise<void> {
  const { name, pairedDelay } = program;
  let failsByDefault = true;
  for (let i = 0; i < MAX_ATTEMPTS && failsByDefault; i++) failsByDefault = await showsRace(client, program, false);
  console.log(`${name} ${failsByDefault ? 'fails' : 'can pass'} without the mode`);

  for (const otherDelay of [...USUAL_DELAYS, ...OPTIONAL_DELAYS].filter((delay) => delay !== pairedDelay)) {
    const selection = `${pairedDelay},${otherDelay}`;
    let isShown = false;
    for (let i = 0; i < MAX_ATTEMPTS && !isShown; i++) isShown = await showsRace(client, program, selection);

    const mayBeHidden = !failsByDefault && HIDING_DELAYS[name]?.includes(otherDelay) === true;
    checks.check(
      `${name} with ${selection}: ${isShown ? 'shown' : 'hidden'}`,
      isShown || mayBeHidden ? undefined : `${otherDelay} has hidden the race ${MAX_ATTEMPTS} times`,
    );
  }
}

// The programs mostly wait, so the clients run side by side.
await Promise.all(
  (process.argv[2] ?? '').split('\n').map(async (line) => {
    const [library = '', ...command] = line.split(' ');
    const client = startClient(command);
    try {
      for (const program of PROGRAMS[library] ?? []) {
        if (program.pairedDelay !== undefined && only.test(`${library} ${program.name}`)) await checkPairs(client, program);
      }
    } finally {
      client.end();
    }
  }),
);
checks.end();
