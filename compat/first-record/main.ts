/**
 * Runs the examples in docs/clients.md without changes. Each of them must print the record that it has produced.
 * `node build/compat/first-record/main.js`
 * PYTHON is the path of a Python interpreter with the package confluent-kafka.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { MANUAL_COMMIT, readManualPage } from '../../test/support/examples.ts';
import { Checks } from '../checks.ts';
import { startBlumfeld } from '../brokers.ts';
import { proveService, startFromOtherLanguages, testInGo } from './with-command.ts';
import { type Block, SECURED, startSecured, withSettings } from './secured.ts';

const LONGEST_SECONDS = 300;

interface Example {
  /** The heading above the example. */
  readonly name: string;
  /** The language and the text of each code block. */
  readonly blocks: readonly Block[];
}

/** Returns the sections of the page that contain code to run. */
function examples(document: string): Example[] {
  const sections = document.split(/^## /m).slice(1);
  return sections.flatMap((section) => {
    const blocks = [...section.matchAll(/^```(\w+).*\n([\s\S]*?)^```$/gm)].map(([, kind = '', text = '']) => ({ kind, text }));
    return blocks.some(({ kind }) => kind !== 'text') ? [{ name: section.split('\n', 1)[0] ?? '', blocks }] : [];
  });
}

/** The file in which each type of code block is saved, and the command that runs it. Blocks of type `sh` run directly. */
const FILES: Readonly<Record<string, { readonly file: string; readonly command?: string }>> = {
  js: { file: 'greetings.mjs', command: 'node greetings.mjs' },
  java: { file: 'Greetings.java' },
  python: { file: 'greetings.py', command: '"${PYTHON:-python3}" greetings.py' },
};

/**
 * Runs a program, and checks whether its output matches `expected`. Stops the program as soon as it does, because consumers do
 * not exit.
 */
async function says(command: string, folder: string, expected: RegExp): Promise<string | undefined> {
  const child = spawn('bash', ['-euc', command], { cwd: folder, stdio: ['ignore', 'pipe', 'pipe'], detached: true });
  const ended = once(child, 'close');
  let text = '';
  let found = false;
  const end = (): void => {
    if (child.exitCode === null && child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
  };
  process.once('exit', end);
  const hear = (chunk: Buffer): void => {
    text += chunk.toString();
    if (found || !expected.test(text)) return;
    found = true;
    setTimeout(end, 500);
  };
  child.stdout.on('data', hear);
  child.stderr.on('data', hear);
  const timer = setTimeout(end, LONGEST_SECONDS * 1000);
  await ended;
  clearTimeout(timer);
  process.off('exit', end);
  return found ? undefined : `nothing like ${String(expected)} in: ${text}`;
}

async function run(example: Example, address: string, number: number, folder: string): Promise<string | undefined> {
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'));
  const commands: string[] = [];
  for (const { kind, text } of example.blocks) {
    const there = text.replaceAll('localhost:9092', address);
    const file = FILES[kind];
    if (file !== undefined) writeFileSync(join(folder, file.file), there);
    commands.push(file === undefined ? there : (file.command ?? ''));
  }
  const key = ['one', 'two', 'three', 'four'][number] ?? '';
  return says(commands.join('\n'), folder, new RegExp(`^(?:b')?${key}'? (?:b')?hello'?$`, 'm'));
}

const all = examples(readManualPage('docs/clients.md', MANUAL_COMMIT));
const checks = new Checks();

/** Runs all examples. `dataDir` is the path at which the settings for a secured broker expect its CA certificate. */
async function tryAll(
  address: string,
  secured?: { readonly settings: readonly Block[]; readonly dataDir: string },
): Promise<number> {
  let count = 0;
  for (const [number, example] of all.entries()) {
    const folder = temporaryFolder('first');
    if (secured !== undefined) symlinkSync(secured.dataDir, join(folder, 'data'));
    const blocks = secured === undefined ? example.blocks : withSettings(example.blocks, secured.settings, folder);
    if (blocks === undefined) {
      removeFolder(folder);
      continue;
    }
    const begun = performance.now();
    const fault = await run({ ...example, blocks }, address, number, folder);
    const seconds = ((performance.now() - begun) / 1000).toFixed(1);
    const name = `${example.name}${secured === undefined ? '' : ', secured'}`;
    checks.check(fault === undefined ? `${name}: a record written and read in ${seconds} s` : name, fault);
    removeFolder(folder);
    count++;
  }
  return count;
}

const expectExamples = (what: string, expected: number, count: number): void => {
  if (count !== expected) checks.check(`there are ${expected} examples of ${what}`, `there are ${count}`);
};

const folder = temporaryFolder('first-data');
const broker = await startBlumfeld(folder);
try {
  expectExamples('a first record', 4, await tryAll(broker.address));
} finally {
  await broker.stop();
  removeFolder(folder);
}
// Each example gets a new broker, so that it meets the delays of the first topic and the first group.
for (const [number, example] of all.entries()) {
  const name = `${example.name}, in the worst case`;
  await checks.inFolder(name, async (exampleFolder) => {
    const lateBroker = await startBlumfeld(exampleFolder, [], { BLUMFELD_WORST_CASE: '1' });
    try {
      checks.check(name, await run(example, lateBroker.address, number, exampleFolder));
    } finally {
      await lateBroker.stop();
    }
  });
}
const securedFolder = temporaryFolder('first-secured');
const secured = await startSecured(securedFolder);
try {
  const settings =
    examples(readManualPage('docs/reference/clients.md', MANUAL_COMMIT)).find(({ name }) => name === SECURED)?.blocks ?? [];
  expectExamples('a secured first record', 3, await tryAll(secured.address, { settings, dataDir: join(securedFolder, 'data') }));
} finally {
  await secured.stop();
  removeFolder(securedFolder);
}
await startFromOtherLanguages(checks);
await testInGo(checks);
await proveService(checks);
checks.end();
