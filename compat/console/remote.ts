/**
 * Shows clusters of Apache Kafka and Blumfeld with `blumfeld console` in a browser, through a proxy that sees all requests.
 * `node build/compat/console/remote.js CURRENT 3.9 2.8 2.1`, each of them a folder with the jars of this release of Apache
 * Kafka. ONLY=text selects clusters by their name.
 */
import { join as joined } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Browser } from 'playwright-core';
import { fetchTopics } from '../../src/client/metadata.ts';
import { listOffsetsAtTimestamp } from '../../src/client/partition-offsets.ts';
import { loadClientConfig, createKafkaClient } from '../../src/cli/client/client-config.ts';
import type { ExternalClusterIdentity } from '../../src/control/console-operations.ts';
import type { TopicSummary } from '../../src/control/operations/topics.ts';
import { LATEST_TIMESTAMP } from '../../src/wire/list-offsets-timestamp.ts';
import type { Visit } from '../../test/support/browser.ts';
import { runClient } from '../../test/support/client-command.ts';
import { type ConsoleCommand, startConsole } from '../../test/support/console-command.ts';
import { client, join, type Member } from '../../test/support/kafkajs.ts';
import { startBlumfeld } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { until } from '../until.ts';
import { requireBrowser, visitPatiently } from './browser.ts';
import { PASSWORD, type RemoteCluster, startCurrent, startOlder, startThree } from './remote-clusters.ts';
import { mayChange, type SeenRequest } from './request-proxy.ts';

const RECORDS = 200;
const ITEM = 'teapot';
const COPIED = 50;
/** Buttons that only a console with --allow-changes may have. */
const CHANGES = /\b(?:add|alter|change|create|delete|edit|move|produce|register|remove|reset|restore|send|set)\b/i;

/** A page warns of a broker that is silent for about a second, which a healthy one can be on a busy machine. */
const visitConsole = (browser: Browser, address: string): Promise<Visit> =>
  visitPatiently(browser, address, { extraHTTPHeaders: { prefer: 'wait=60' } });

/** Fills the cluster with everything that the console shows. */
async function fill({ ownServers }: RemoteCluster): Promise<Member> {
  const { ask, stop } = await startConsole(ownServers, '--allow-changes');
  try {
    await ask('POST', 'topics', { name: 'orders', partitions: 3 });
    await ask('PUT', 'settings?kind=topics&name=orders', { set: { 'retention.ms': '86400000' } });
    const { unsupported } = await ask<ExternalClusterIdentity>('GET', 'broker');
    if (!unsupported.includes('quotas'))
      await ask('PUT', 'quotas', { entity: { user: 'bob' }, set: { producer_byte_rate: 1_000_000 } });
    if (!unsupported.includes('users')) await ask('PUT', 'users', { name: 'bob', password: PASSWORD });
    const orders = Array.from({ length: RECORDS }, (_, i) => `{"id":${i},"item":"${ITEM}"}`);
    const { code, stderr } = await runClient(ownServers, ['produce', 'orders', ...orders]);
    if (code !== 0) throw new Error(stderr);
    await ask('POST', 'group/offsets?group=billing', { to: 'earliest', topic: 'orders' });
  } finally {
    await stop();
  }
  const member = await join(client(...ownServers.split(',')), 'shipping', { topics: ['orders'], autoCommit: false });
  await member.until(() => member.received.length === RECORDS);
  return member;
}

/** The end offsets of all partitions, also of those in which Kafka stores committed offsets. */
async function endsOf({ ownServers }: RemoteCluster): Promise<string> {
  const kafka = createKafkaClient(loadClientConfig({ servers: ownServers, file: undefined }, {}));
  try {
    const partitions = (await fetchTopics(kafka)).flatMap(({ name: topic, partitions: all }) =>
      all.map(({ partitionIndex: partition }) => ({ topic, partition })),
    );
    const ends = await listOffsetsAtTimestamp(kafka, partitions, LATEST_TIMESTAMP);
    return [...ends]
      .map(([partition, end]) => `${partition} ends at ${end}`)
      .sort()
      .join('\n');
  } finally {
    kafka.close();
  }
}

/** Follows all links from the first page, and returns what is wrong with the pages. */
async function crawl(browser: Browser, { url, address }: ConsoleCommand): Promise<string[]> {
  const { page, complaints } = await visitConsole(browser, address);
  const faults: string[] = [];
  const found = new Set(['/topics']);
  for (const path of found) {
    await page.goto(url + path);
    try {
      await page.locator('main h1').first().waitFor();
    } catch (cause) {
      throw new Error([`${path} has no heading`, ...complaints].join('\n'), { cause });
    }
    await page.waitForLoadState('networkidle');
    for (const problem of await page.getByRole('alert').allInnerTexts()) faults.push(`${path}: ${problem}`);
    for (const button of await page.getByRole('button').allInnerTexts())
      if (CHANGES.test(button)) faults.push(`${path}: the button ${button}`);
    if ((await page.content()).includes(PASSWORD)) faults.push(`${path}: a password`);
    const links = await page.evaluate("[...document.querySelectorAll('a[data-page]')].map((link) => link.pathname)");
    for (const link of links as readonly string[]) found.add(link);
  }
  await page.context().close();
  console.log(`  ${found.size} pages`);
  return [...faults, ...complaints];
}

/** Reads messages as people do: searches them, opens one, and follows new ones. */
async function read(browser: Browser, { url, address }: ConsoleCommand): Promise<readonly string[]> {
  const { page, complaints } = await visitConsole(browser, address);
  const rows = (text: string) => page.getByRole('grid').getByRole('row', { name: text });
  await page.goto(`${url}/topics/orders?value=%22id%22%3A17%2C`);
  await rows('"id":17,').first().click();
  await page.getByRole('complementary', { name: 'Record' }).getByText(ITEM).first().waitFor();
  await page.goto(`${url}/topics/orders?live=yes`);
  await rows(ITEM).first().waitFor();
  await page.context().close();
  return complaints;
}

interface Order {
  readonly partition: number;
  readonly offset: number;
  readonly value: string;
}

/** Copies some records to a broker of this test, and compares them with those of the cluster. */
async function copies({ ownServers, servers, login }: RemoteCluster, name: string): Promise<string | undefined> {
  const local = await startBlumfeld(at(`copy of ${name}`));
  try {
    const from = ['--from', servers, ...login.map((flag) => flag.replace('--command-config', '--from-command-config'))];
    const { code, stderr } = await runClient(local.address, [
      ...['copy', ...from, '--topic', 'ord*', '--last', String(COPIED), '--pseudonym', 'value.item'],
    ]);
    if (code !== 0 || stderr !== '') return `ended with ${code}: ${stderr}`;
    const ordersOf = async (address: string): Promise<readonly Order[]> =>
      (await runClient(address, ['consume', 'orders', '--json'])).values as Order[];
    const all = await ordersOf(ownServers);
    const copied = await ordersOf(local.address);
    if (copied.length !== COPIED) return `${copied.length} records`;
    const masks = new Set(copied.map(({ value }) => /"item":"([^"]*)"/.exec(value)?.[1]));
    if (masks.size !== 1 || masks.has(ITEM)) return `the masks are ${[...masks].join()}`;
    const linesOf = (orders: readonly Order[], partition: number): string =>
      orders
        .filter((order) => order.partition === partition)
        .slice(-COPIED)
        .map((order) => JSON.stringify({ ...order, offset: 0, value: order.value.replace(/"item":.*/, '') }))
        .join('\n');
    const isOther = ({ partition }: Order): boolean => !linesOf(all, partition).endsWith(linesOf(copied, partition));
    return copied.some(isOther) ? 'other keys, headers, timestamps or another order' : undefined;
  } finally {
    await local.kill();
  }
}

/** Makes one change of each kind, and looks at the result. `fill` makes the others. */
async function changes({ servers, login }: RemoteCluster): Promise<string | undefined> {
  const { ask, stop } = await startConsole(servers, ...login, '--allow-changes');
  const name = 'refunds';
  const hasQuotas = !(await ask<ExternalClusterIdentity>('GET', 'broker')).unsupported.includes('quotas');
  /** The part of a page after each change. */
  const seen: Record<string, unknown> = {};
  const numbersOf = async (): Promise<unknown> => {
    const { topics } = await ask<{ readonly topics: readonly TopicSummary[] }>('GET', 'topics');
    const found = topics.find((one) => one.name === name);
    return found && [found.partitions, found.records];
  };
  const groupsOf = async (): Promise<boolean> => JSON.stringify(await ask('GET', 'groups')).includes(`"${name}"`);
  try {
    await ask('POST', 'topics', { name, partitions: 1 });
    for (const value of ['a', 'b', 'c']) await ask('POST', `topics/${name}/messages`, { value, partition: 0 });
    seen['three records'] = await numbersOf();
    await ask('POST', `topics/${name}/partitions`, { count: 2 });
    await ask('POST', `topics/${name}/delete-records`, { offsets: [{ partition: 0, offset: 2 }] });
    seen['another partition, and one record'] = await numbersOf();
    await ask('POST', `group/offsets?group=${name}`, { to: 'latest', topic: name });
    seen['a group'] = await groupsOf();
    await ask('DELETE', `group?group=${name}`);
    seen['no group'] = await groupsOf();
    if (hasQuotas) {
      await ask('PUT', 'quotas', { entity: { user: 'bob' }, remove: ['producer_byte_rate'] });
      seen['no quota'] = await ask('GET', 'quotas');
    }
    await ask('DELETE', `topics/${name}`);
    seen['no topic'] = await numbersOf();
  } finally {
    await stop();
  }
  const expected = {
    'three records': [1, 3],
    'another partition, and one record': [2, 1],
    'a group': true,
    'no group': false,
    ...(hasQuotas ? { 'no quota': { quotas: [] } } : {}),
    'no topic': undefined,
  };
  return isDeepStrictEqual(seen, expected) ? undefined : JSON.stringify(seen);
}

const countsOf = (requests: readonly SeenRequest[]): string => {
  const counts = new Map<string, number>();
  for (const { api } of requests) counts.set(api, (counts.get(api) ?? 0) + 1);
  return [...counts]
    .sort(([, a], [, b]) => b - a)
    .map(([api, count]) => `${count} ${api}`)
    .join(', ');
};

async function checkOne(browser: Browser, checks: Checks, name: string, start: () => Promise<RemoteCluster>): Promise<void> {
  const check = async (what: string, look: () => Promise<string | undefined>): Promise<void> => {
    try {
      checks.check(`${name}: ${what}`, await look());
    } catch (error) {
      checks.broke(`${name}: ${what}`, error);
    }
  };
  const textOf = (faults: readonly string[]): string | undefined => (faults.length === 0 ? undefined : faults.join('\n'));
  const cluster = await start();
  let member: Member | undefined;
  let shown: ConsoleCommand | undefined;
  try {
    member = await fill(cluster);
    const before = await endsOf(cluster);
    shown = await startConsole(cluster.servers, ...cluster.login);
    const opened = shown;
    await check('blumfeld copy', () => copies(cluster, name));
    await check('all pages', async () => textOf(await crawl(browser, opened)));
    await check('messages', async () => textOf(await read(browser, opened)));
    await check('changes nothing', async () => {
      const requests = cluster.brokers.flatMap(({ proxy }) => proxy.requests);
      console.log(`  ${countsOf(requests)}`);
      if (requests.length === 0) return 'the proxy has seen no requests';
      const after = await endsOf(cluster);
      return textOf([
        ...requests.filter(mayChange).map(({ api, request }) => `${api} ${JSON.stringify(request)}`),
        ...(after === before ? [] : [`before:\n${before}\nafter:\n${after}`]),
      ]);
    });
    await check('changes, if allowed', () => changes(cluster));
    // kafkajs would try for minutes to join again.
    await member.stop();
    member = undefined;
    await check('goes on after the cluster was away', () => survives(browser, cluster, opened));
    if (cluster.brokers.length > 1) await check('finds the other brokers', () => findsOthers(browser, cluster));
  } finally {
    await shown?.stop();
    await member?.stop();
    await Promise.all(cluster.brokers.map((broker) => broker.kill()));
  }
}

/** Stops all brokers and starts them again, while a page is open. */
async function survives(
  browser: Browser,
  { brokers }: RemoteCluster,
  { url, address }: ConsoleCommand,
): Promise<string | undefined> {
  const { page } = await visitConsole(browser, address);
  await page.goto(`${url}/topics`);
  const row = page.getByRole('grid').getByRole('row', { name: 'orders' });
  await row.waitFor();
  await Promise.all(brokers.map((broker) => broker.stop()));
  await page.getByRole('alert').first().waitFor();
  console.log(`  while it is away: ${(await page.getByRole('alert').allInnerTexts()).join(' ')}`);
  const isShown = await row.isVisible();
  await Promise.all(brokers.map((broker) => broker.start()));
  await until('the warning disappears', async () => (await page.getByRole('alert').count()) === 0);
  await row.waitFor();
  await page.context().close();
  return isShown ? undefined : 'the page shows no topics while the cluster is away';
}

/** Stops the only broker whose address the console got, and opens the page only then. */
async function findsOthers(browser: Browser, { servers, login, brokers }: RemoteCluster): Promise<string | undefined> {
  const shown = await startConsole(servers.split(',').at(-1) ?? '', ...login);
  try {
    await shown.ask('GET', 'broker');
    await brokers.at(-1)?.kill();
    const { page } = await visitConsole(browser, shown.address);
    await page.getByRole('grid').getByRole('row', { name: 'orders' }).waitFor();
    const problems = await page.getByRole('alert').allInnerTexts();
    await page
      .getByRole('banner')
      .getByText(`${brokers.length - 1} of ${brokers.length} brokers`)
      .waitFor();
    await page.context().close();
    return problems.length === 0 ? undefined : problems.join('\n');
  } finally {
    await shown.stop();
  }
}

const [current = '', previous = '', old = '', oldest = ''] = process.argv.slice(2);
const folder = temporaryFolder('remote');
const at = (name: string): string => joined(folder, name);
const CLUSTERS: Readonly<Record<string, () => Promise<RemoteCluster>>> = {
  'Apache Kafka 4.4 with SASL and TLS': () => startCurrent(at('current'), current, true),
  'Apache Kafka 3.9': () => startOlder(at('previous'), previous, false),
  'Apache Kafka 2.8 with SASL and TLS': () => startOlder(at('old'), old, true),
  'Apache Kafka 2.1': () => startOlder(at('oldest'), oldest, false),
  'three brokers with SASL and TLS': () => startThree(at('three')),
};
const browser = await requireBrowser();
const checks = new Checks();
try {
  for (const [name, start] of Object.entries(CLUSTERS)) {
    if (!name.includes(process.env['ONLY'] ?? '')) continue;
    console.log(name);
    await checkOne(browser, checks, name, start).catch((error: unknown) => checks.broke(name, error));
  }
} finally {
  await browser.close();
  removeFolder(folder);
}
checks.end();
