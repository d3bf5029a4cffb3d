/** A profile with something of everything, and what a broker shows of it. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { listAcls } from '../../src/admin/acls.ts';
import { listQuotas } from '../../src/admin/quotas.ts';
import { listSettings } from '../../src/admin/settings.ts';
import { loadClientConfig, createKafkaClient } from '../../src/cli/client/client-config.ts';
import type { Kafka } from '../../src/client/kafka.ts';

const MONEY = { type: 'record', name: 'Money', fields: [{ name: 'cents', type: 'long' }] };
const ORDER = { type: 'record', name: 'Order', fields: [{ name: 'total', type: 'Money' }] };

export const PRODUCTION = {
  release: 'kafka:4.1',
  brokers: 3,
  settings: {
    'default.replication.factor': 3,
    'min.insync.replicas': 2,
    'log.retention.ms': 5000,
    'group.initial.rebalance.delay.ms': 3000,
    'super.users': 'User:ANONYMOUS',
  },
  topics: { orders: { partitions: 3, replicationFactor: 3, configs: { 'max.message.bytes': 1000 } } },
  acls: [{ principal: 'User:billing', operation: 'READ', resourceType: 'TOPIC', resourceName: 'orders' }],
  quotas: [{ user: 'billing', values: { producer_byte_rate: 1024 } }],
  schemas: {
    compatibility: 'NONE',
    subjects: {
      order: {
        compatibility: 'FULL',
        versions: [{ version: 4, id: 70, schema: ORDER, references: [{ name: 'Money', subject: 'money', version: 1 }] }],
      },
      money: { versions: [{ schema: MONEY }] },
    },
  },
  unknown: { policies: 'they are classes of Java' },
};

/** What `shownBy` returns for a single broker with `PRODUCTION`. */
export const SHOWN = {
  replicas: [1, 1, 1],
  configs: ['max.message.bytes=1000', 'min.insync.replicas=2', 'retention.ms=5000'],
  acls: ['User:billing READ'],
  quotas: [{ producer_byte_rate: 1024 }],
  schemas: [70, 71, 'FULL', 'NONE'],
};

interface Addresses {
  readonly bootstrapServers: string;
  readonly schemaRegistryUrl?: string | undefined;
}

export async function withClient<T>({ bootstrapServers: servers }: Addresses, use: (kafka: Kafka) => Promise<T>): Promise<T> {
  const kafka = createKafkaClient(loadClientConfig({ servers, file: undefined }, {}));
  try {
    return await use(kafka);
  } finally {
    kafka.close();
  }
}

export const shownBy = (broker: Addresses) =>
  withClient(broker, async (kafka) => {
    const { topics } = await kafka.sendToAnyBroker('metadata', { topics: [{ name: 'orders' }], allowAutoTopicCreation: false });
    const configs = (await listSettings('topics', 'orders', kafka)).map(({ name, value }) => `${name}=${value}`);
    const schemas = ['subjects/order/versions/4', 'subjects/money/versions/1', 'config/order', 'config'].map(async (path) => {
      const found = (await (await fetch(`${broker.schemaRegistryUrl}/${path}`)).json()) as Record<string, unknown>;
      return found['id'] ?? found['compatibilityLevel'];
    });
    return {
      schemas: await Promise.all(schemas),
      replicas: topics[0]?.partitions.map(({ replicaNodes }) => replicaNodes.length),
      configs: configs.filter((text) => /^(?:max.message.bytes|min.insync.replicas|retention.ms)=/.test(text)).sort(),
      acls: (await listAcls(kafka))?.map(({ principal, operation }) => `${principal} ${operation}`),
      quotas: (await listQuotas(kafka)).map(({ values }) => values),
    };
  });

/** Call it in a suite. The result writes a profile to a folder that lasts for one test, and returns its path. */
export function profileWriter(): (profile: object) => string {
  let folder: string;
  beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'blumfeld-like-'))));
  afterEach(() => rmSync(folder, { recursive: true, force: true }));
  return (profile) => {
    const file = join(folder, 'production.json');
    writeFileSync(file, JSON.stringify(profile, null, 2));
    return file;
  };
}
