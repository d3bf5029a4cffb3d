/**
 * Checks that each page gets its responses while nodes are suspended or dead, with `blumfeld cluster` and with Apache Kafka, and
 * measures how long it waits.
 * `node build/compat/console/outages.js JARS [FOLDER]`. FOLDER gets screenshots. ONLY=text selects checks by their name.
 */
import { join as joined } from 'node:path';
import type { Page } from 'playwright-core';
import type { ClusterState } from '../../src/control/operations/cluster.ts';
import { runCommand } from '../../test/support/child-broker.ts';
import { startConsole } from '../../test/support/console-command.ts';
import { controlOf } from '../../test/support/control.ts';
import { client } from '../../test/support/kafkajs.ts';
import { THREE_BROKERS } from '../brokers.ts';
import { Checks, reportAim } from '../checks.ts';
import { Nodes } from '../nodes.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { until } from '../until.ts';
import { requireBrowser, visitPatiently } from './browser.ts';
import { fillShop } from './shop.ts';
import { PAGES, SIZES, THEMES } from './views.ts';
import { waitMsOf } from './waits.ts';

const WAIT_AIM_MS = 2000;
/** Apache Kafka's default, so that a suspended broker is still a leader while a page waits for it. */
const SESSION = 'broker.session.timeout.ms=9000';

interface Shown {
  readonly url: string;
  readonly token: string;
  readonly servers: string;
  /** Two of the three voters, to be killed. */
  readonly majority: readonly number[];
  pidOf(nodeId: number): number;
  end(): Promise<unknown>;
}

async function startBlumfeld(): Promise<Shown> {
  const ports = ['--port', '0', '--control', '0', '--schema-registry', '0'];
  const command = runCommand(['cluster', '--controllers', '3', '--temporary', '--override', SESSION, ...ports]);
  const line = await command.ready;
  const [, servers = '', url = '', token = ''] = /ready on (\S+),.* control at (\S+)\/\?token=(\S+)/.exec(line) ?? [];
  const pidOf = (nodeId: number): number => Number(new RegExp(`\\b${nodeId} is (\\d+)`).exec(line)?.[1]);
  const end = (): Promise<unknown> => {
    command.process.kill('SIGTERM');
    return command.ended;
  };
  return { url, token, servers, majority: [100, 101], pidOf, end };
}

async function startApacheKafka(): Promise<Shown> {
  const nodes = await new Nodes(jars, folder, {
    controllers: ['Apache Kafka', 'Apache Kafka', 'Apache Kafka'],
    brokers: [],
    firstControllerId: 1,
    isCombined: true,
    settingsOf: () => [...THREE_BROKERS, SESSION],
  }).open();
  const { url, token, stop } = await startConsole(nodes.bootstrap, '--allow-changes');
  const end = (): Promise<unknown> => Promise.all([stop(), nodes.end()]);
  return { url, token, servers: nodes.bootstrap, majority: [1, 2], pidOf: (nodeId) => nodes.processOf(nodeId).pid, end };
}

const isReady = ({ nodes, controllerId, leaderless, underReplicated }: ClusterState): boolean =>
  (controllerId ?? -1) >= 0 && leaderless + underReplicated === 0 && nodes.every(({ state }) => state === 'running');

/** An active controller that survives still answers for a while, so pages wait longer without it. */
const withActiveController = ({ controllerId, voters }: ClusterState): readonly number[] =>
  voters
    .map(({ nodeId }) => nodeId)
    .toSorted((a, b) => Number(b === controllerId) - Number(a === controllerId))
    .slice(0, 2);

async function saveScreenshots(page: Page, prefix: string): Promise<void> {
  for (const [size, viewport] of Object.entries(SIZES).toReversed())
    for (const colorScheme of THEMES) {
      await page.setViewportSize(viewport);
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: `${prefix}-${size}-${colorScheme}.png`, animations: 'disabled' });
    }
}

async function measure(software: string, { url, token, servers, majority, pidOf }: Shown): Promise<void> {
  const { ask } = controlOf(() => ({ controlUrl: url, controlToken: token }));
  await fillShop(client(...servers.split(',')), ask);
  for (const group of ['billing', 'shipping'])
    await ask('POST', `group/offsets?group=${group}`, { to: 'earliest', topic: 'orders' });
  const { page } = await visitPatiently(browser, `${url}/?token=${token}`, { viewport: SIZES.desktop });
  const send = (signal: NodeJS.Signals, ids: readonly number[]): void => {
    for (const id of ids) process.kill(pidOf(id), signal);
  };
  // Dialogs have the path of their page.
  const names = new Map(
    Object.entries(PAGES)
      .map(([name, [path]]) => [path, name] as const)
      .toReversed(),
  );

  /** The first request after a suspension waits longest, so each page gets a new one. */
  const check = async (state: string, idsIn?: (cluster: ClusterState) => readonly number[]): Promise<void> => {
    const title = `${software}, ${state}`;
    if (!title.includes(only)) return;
    const waits: (readonly [name: string, ms: number])[] = [];
    for (const [path, name] of names) {
      await page.goto('about:blank');
      const suspended = idsIn === undefined ? [] : idsIn(await ask<ClusterState>('GET', 'cluster'));
      send('SIGSTOP', suspended);
      try {
        waits.push([name, await waitMsOf(page, url + path)]);
        if (pictures !== undefined) await saveScreenshots(page, joined(pictures, `${title}, ${name}`.replaceAll(/\W+/g, '-')));
      } finally {
        send('SIGCONT', suspended);
      }
      if (suspended.length > 0) await until('the cluster is ready', () => ask<ClusterState>('GET', 'cluster'), isReady);
    }
    const longestFirst = waits.toSorted((a, b) => b[1] - a[1]);
    console.log(`  ${longestFirst.map(([name, ms]) => `${name} ${ms} ms`).join(', ')}`);
    reportAim(`${title}: the longest wait of a page`, longestFirst[0]?.[1] ?? Number.NaN, WAIT_AIM_MS, 'ms');
    // `waitMsOf` throws if a request stays open.
    checks.check(`${title}: no page waits forever`, undefined);
  };

  await check('healthy');
  await check('a suspended broker', () => [1]);
  await check('a suspended majority', withActiveController);
  send('SIGKILL', [1]);
  await check('a dead broker');
  // No controller can fence the second broker.
  send(
    'SIGKILL',
    [...new Set([...majority, 2])].filter((id) => id !== 1),
  );
  await check('a dead majority');
  await page.context().close();
}

const [jars = '', pictures] = process.argv.slice(2);
const only = process.env['ONLY'] ?? '';
const folder = temporaryFolder('outages');
const browser = await requireBrowser();
const checks = new Checks();
const CLUSTERS = Object.entries({ Blumfeld: startBlumfeld, 'Apache Kafka': startApacheKafka });
const named = CLUSTERS.filter(([software]) => only.startsWith(software));
try {
  for (const [software, start] of named.length > 0 ? named : CLUSTERS) {
    const shown = await start();
    await measure(software, shown).catch((error: unknown) => checks.broke(software, error));
    await shown.end();
  }
} finally {
  await browser.close();
  removeFolder(folder);
}
checks.end();
