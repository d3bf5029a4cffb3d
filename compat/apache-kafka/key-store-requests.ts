/**
 * Sends requests that change key stores in ways that the tools do not support. Compares the errors of Apache Kafka and Blumfeld
 * for each resource.
 */
import { join } from 'node:path';
import { address, PlainClient } from '../../test/support/plain-client.ts';
import { ConfigOperation, ConfigResourceType } from '../../src/wire/config-resource.ts';
import type { Broker } from '../brokers.ts';
import type { Checks } from '../checks.ts';
import { STORE_PASSWORD } from './key-stores.ts';

interface Side {
  readonly broker: Broker;
  /** The folder that contains the key stores. */
  readonly folder: string;
}

type Config = readonly [name: string, value: string | null, operation?: number];

interface Asked {
  readonly title: string;
  /** The changes for each broker. The name `''` stands for the default of all brokers. */
  readonly resources: readonly (readonly [name: string, configs: readonly Config[]])[];
  readonly validateOnly?: boolean;
  readonly isLegacy?: boolean;
}

const LOCATION = 'listener.name.stores.ssl.keystore.location';
const PASSWORD: Config = ['listener.name.stores.ssl.keystore.password', STORE_PASSWORD];
const store = (name: string): Config => [LOCATION, `FOLDER/${name}.p12`];
const one = (title: string, configs: readonly Config[], more: Partial<Asked> = {}): Asked => ({
  title,
  resources: [['1', configs]],
  ...more,
});
const legacy = (title: string, configs: readonly Config[], more: Partial<Asked> = {}): Asked =>
  one(`AlterConfigs, ${title}`, configs, { isLegacy: true, ...more });

/** These requests run in order. At first, the listener uses the key store `first`. */
const ASKED: readonly Asked[] = [
  one('more hosts', [store('more')]),
  one('a store that does not exist, and a config that cannot change', [store('nowhere'), ['node.id', '2']]),
  one('another subject, and a store without a listener', [store('subject'), ['ssl.keystore.location', '/x']]),
  one('another subject, and a value that cannot be', [store('subject'), ['log.cleaner.threads', 'many']]),
  one('a store twice', [store('subject'), store('names')]),
  one('no store at all', [[LOCATION, null]]),
  one('a store that is appended', [[LOCATION, 'x', ConfigOperation.APPEND]]),
  one('an operation that is none', [[LOCATION, 'x', 9]]),
  one('another subject, only to validate', [store('subject')], { validateOnly: true }),
  one('the same subject, only to validate', [store('more')], { validateOnly: true }),
  { title: 'another broker', resources: [['7', [store('subject')]]] },
  {
    title: 'another subject, beside a change that may be',
    resources: [
      ['1', [store('subject')]],
      ['', [['log.cleaner.threads', '2']]],
    ],
  },
  legacy('a store that does not exist', [store('nowhere'), PASSWORD]),
  legacy('another subject', [store('subject'), PASSWORD]),
  legacy('another subject, and a config that cannot change', [store('subject'), PASSWORD, ['node.id', '2']]),
  legacy('another subject, only to validate', [store('subject'), PASSWORD], { validateOnly: true }),
  legacy('the store of the settings', []),
  legacy('the same subject', [store('more'), PASSWORD]),
];

async function answerOf({ resources, validateOnly = false, isLegacy = false }: Asked, { broker, folder }: Side): Promise<string> {
  const client = new PlainClient(address(broker.address));
  const drafts = resources.map(([resourceName, configs]) => ({
    resourceType: ConfigResourceType.BROKER,
    resourceName,
    configs: configs.map(([name, value, configOperation = ConfigOperation.SET]) => ({
      name,
      value: value === null ? null : value.replace('FOLDER', folder),
      configOperation,
    })),
  }));
  try {
    const { responses } = isLegacy
      ? await client.call('alterConfigs', { resources: drafts, validateOnly }, 2, 'stores')
      : await client.call('incrementalAlterConfigs', { resources: drafts, validateOnly }, 1, 'stores');
    const shown = responses.map(({ resourceName, errorCode, errorMessage }) => `${resourceName}: ${errorCode} ${errorMessage}`);
    return shown
      .toSorted()
      .join('\n')
      .replaceAll(join(folder, '/'), 'FOLDER/')
      .replaceAll(/SAN=\[(\[.*?\])\]/g, (_, hosts: string) =>
        hosts
          .split(/(?<=\]), /)
          .toSorted()
          .join(),
      );
  } finally {
    client.close();
  }
}

export async function compareStoreRequests(kafka: Side, blumfeld: Side, checks: Checks): Promise<void> {
  for (const asked of ASKED) {
    const theirs = await answerOf(asked, kafka);
    const ours = await answerOf(asked, blumfeld);
    if (process.env['SHOW'] !== undefined) console.log(theirs);
    checks.check(asked.title, theirs === ours ? undefined : `Apache Kafka: ${theirs}\nBlumfeld:     ${ours}`);
  }
}
