/** Starts a broker on a directory with damaged logs, and reads everything that clients can see of each log. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PlainClient } from '../../../test/support/plain-client.ts';
import { type Directory, newDirectory, type BrokerName, withBroker, KAFKA_LOG } from '../../brokers.ts';
import { LASTING } from '../graduation/settings.ts';
import type { Damage } from './damage.ts';
import { LOGS } from './load.ts';
import { isServed, look, lookAgain, type Questions, type View } from './look.ts';

/** A damaged log. The inherited properties describe the undamaged log. */
export interface Case extends Questions {
  readonly damage?: Damage;
}

export type Views = Map<Case, View>;

/** The number of logs that are read at the same time. */
const ASKED_AT_ONCE = 4;
const PATIENCE_MS = 30_000;
const SETTINGS = [
  ...LASTING,
  'offsets.topic.num.partitions=1',
  'transaction.state.log.num.partitions=1',
  'log.index.size.max.bytes=65536',
  'num.recovery.threads.per.data.dir=4',
  // Prevents the cleaner from running, unless a test requests it.
  'log.cleaner.min.compaction.lag.ms=9000000000000000000',
];

/**
 * Creates the settings for all data directories. They share the same ports, because the metadata log contains the controller's
 * address.
 */
export const newPlace = async (folder: string): Promise<Directory> => newDirectory(folder, SETTINGS);

/** Returns the settings of the same broker with another data directory. */
export function withData(place: Directory, data: string): Directory {
  const text = readFileSync(place.properties, 'utf8').replace(/^log\.dirs=.*$/m, `log.dirs=${data}`);
  writeFileSync(place.properties, text);
  return { ...place, dataDirs: [data] };
}

export const linesSaid = ({ folder }: Directory): string[] => readFileSync(join(folder, KAFKA_LOG), 'utf8').split('\n');

/** Waits until the broker leads its partitions. Fails at once if Apache Kafka reports that it will not. */
async function untilServed(client: PlainClient, directory: Directory, owner: BrokerName): Promise<void> {
  const deadline = Date.now() + PATIENCE_MS;
  for (const topic of Object.keys(LOGS)) {
    while (!(await isServed(client, topic, owner))) {
      const fault =
        owner === 'Blumfeld' ? undefined : linesSaid(directory).find((line) => line.includes('metadata publishing fault'));
      if (fault !== undefined || Date.now() > deadline)
        throw new Error(`${owner} does not lead ${topic}-0: ${fault ?? 'no reason in its log'}`);
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  }
}

/** Reads all logs. Then appends to each log and reads it again. Finally kills the broker. */
export async function viewsOf(
  place: Directory,
  owner: BrokerName,
  jars: string,
  data: string,
  cases: readonly Case[],
): Promise<Views> {
  const directory = withData(place, data);
  const views: Views = new Map();
  const clients: PlainClient[] = [];
  const each = async (work: (one: Case, client: PlainClient) => Promise<void>): Promise<void> => {
    const left = [...cases];
    await Promise.all(
      clients.map(async (client) => {
        for (let one = left.shift(); one !== undefined; one = left.shift()) await work(one, client);
      }),
    );
  };
  const ask = async (client: PlainClient): Promise<void> => {
    for (let i = 0; i < ASKED_AT_ONCE; i++) clients.push(new PlainClient({ host: '127.0.0.1', port: directory.port }));
    await untilServed(client, directory, owner);
    await each(async (one, other) => void views.set(one, await look(other, one)));
    await each((one, other) => lookAgain(other, one, views.get(one) ?? new Map()));
  };
  try {
    await withBroker(directory, owner, jars, ask, 'kill');
  } finally {
    for (const client of clients) client.close();
  }
  return views;
}
