/** Defines the loads of the part `single` that write or read one topic. */
import {
  type Figures,
  franzGo,
  type Installed,
  javaConsume,
  javaProduce,
  kafkajs,
  librdkafkaConsume,
  librdkafkaProduce,
} from './clients.ts';
import { scaled, SECONDS as seconds } from './options.ts';

export interface Place {
  readonly installed: Installed;
  readonly address: string;
  /** The name of the topic: a new one for this run, or the one that was filled for consumers. */
  readonly topic: string;
}

/** A topic that is filled once, and where its files are when a load begins. */
export interface Filled {
  readonly size: number;
  readonly records: number;
  readonly from: 'disk' | 'page cache';
}

export interface Load {
  readonly name: string;
  readonly client: 'Java' | 'franz-go' | 'librdkafka' | 'kafkajs';
  /** What the rate counts. Default: records. */
  readonly unit?: 'transactions';
  /** The number of partitions in the new topic. Default: 1. */
  readonly partitions?: number;
  /** Default: the load gets a new topic. */
  readonly reads?: Filled;
  /** What the bare broker does with the records. Default: it cannot run the load. */
  readonly bare?: 'drops' | 'keeps';
  /** How much memory to reserve for the files that the load writes, in megabytes. Default: none, because it writes little. */
  readonly reservedMb?: number;
  run(place: Place): Promise<Figures>;
}

/** Memory for the loads of fast clients, and of the others. */
const MUCH_MB = 4096;
const LITTLE_MB = 512;
const SIZES = [100, 1024] as const;

const said = (size: number): string => (size === 1024 ? '1 KiB' : `${size} B`);

function writes(client: Load['client'], size: number, partitions: number, reservedMb: number, run: Load['run']): Load {
  const name = `${client} produce ${said(size)}${partitions > 1 ? `, ${partitions} partitions` : ''}`;
  return { name, client, partitions, bare: 'drops', reservedMb, run };
}

const javaWrites = (size: number, records: number, partitions = 1): Load =>
  writes('Java', size, partitions, LITTLE_MB, ({ installed, address, topic }) =>
    javaProduce(installed, address, topic, size, scaled(records)),
  );

const librdkafkaWrites = (size: number, records: number): Load =>
  writes('librdkafka', size, 1, (size * records) / 1e6, ({ installed, address, topic }) =>
    librdkafkaProduce(installed, address, topic, size, scaled(records)),
  );

const go =
  (kind: string, flags: Readonly<Record<string, string | number>>): Load['run'] =>
  ({ installed, address, topic }) =>
    franzGo(installed, address, kind, { topic, seconds, ...flags });

type Read = (installed: Installed, address: string, topic: string, records: number) => Promise<Figures>;

const READS: Readonly<Record<Load['client'], Read>> = {
  'franz-go': (installed, address, topic, records) => franzGo(installed, address, 'consume', { topic, records }),
  librdkafka: librdkafkaConsume,
  Java: javaConsume,
  kafkajs: (_, address, topic, records) => kafkajs(address, 'consume', topic, { size: 1024, seconds, records }),
};

function reads(client: Load['client'], from: Filled['from'], size = 1024, megabytes = 600): Load {
  const records = scaled(Math.ceil((megabytes * 1e6) / size));
  return {
    name: `${client} read ${megabytes} MB from the ${from}, ${said(size)}`,
    client,
    reads: { size, records, from },
    run: ({ installed, address, topic }) => READS[client](installed, address, topic, records),
  };
}

export const LOADS: readonly Load[] = [
  javaWrites(100, 750_000),
  javaWrites(1024, 125_000),
  javaWrites(1024, 250_000, 16),
  writes('franz-go', 100, 1, 2 * LITTLE_MB, go('produce', { size: 100 })),
  writes('franz-go', 1024, 1, MUCH_MB, go('produce', { size: 1024 })),
  writes('franz-go', 1024, 16, MUCH_MB, go('produce', { size: 1024 })),
  { ...writes('franz-go', 1024, 1, LITTLE_MB, go('produce', { size: 1024, codec: 'lz4' })), name: 'franz-go produce 1 KiB, lz4' },
  librdkafkaWrites(100, 2_000_000),
  librdkafkaWrites(1024, 750_000),
  ...SIZES.map((size) =>
    writes('kafkajs', size, 1, LITTLE_MB, ({ address, topic }) =>
      kafkajs(address, 'produce', topic, { size, seconds, records: 0 }),
    ),
  ),
  ...(['franz-go', 'librdkafka', 'Java'] as const).flatMap((client) => [reads(client, 'disk'), reads(client, 'page cache')]),
  reads('Java', 'page cache', 100, 200),
  reads('kafkajs', 'page cache'),
  {
    name: 'franz-go read at the tail, 20,000 records of 1 KiB a second',
    client: 'franz-go',
    bare: 'keeps',
    run: go('tail', { size: 1024 }),
  },
  { name: 'franz-go round trip, 100 B', client: 'franz-go', bare: 'keeps', run: go('roundtrip', { size: 100 }) },
  {
    name: '64 clients, one record of 100 B a request',
    client: 'franz-go',
    partitions: 4,
    bare: 'drops',
    run: go('single', { size: 100 }),
  },
  { name: 'franz-go idempotent produce 1 KiB', client: 'franz-go', reservedMb: MUCH_MB, run: go('idempotence', { size: 1024 }) },
  ...[1, 100].map(
    (per): Load => ({
      name: `franz-go transactions of ${per} record${per === 1 ? '' : 's'} of 100 B`,
      client: 'franz-go',
      unit: 'transactions',
      run: go('transactions', { size: 100, per }),
    }),
  ),
  {
    name: 'franz-go read committed, a tenth aborted, 1 KiB',
    client: 'franz-go',
    reservedMb: LITTLE_MB,
    run: go('isolation', { size: 1024, per: scaled(1000), records: scaled(100_000) }),
  },
];
