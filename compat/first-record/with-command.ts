/**
 * Runs the examples that call the `blumfeld` command themselves. The examples are not changed, but each is inserted into a
 * minimal program or project.
 */
import { type SpawnSyncReturns, spawnSync } from 'node:child_process';
import { chmodSync, copyFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join, resolve } from 'node:path';
import { examplesIn } from '../../test/support/examples.ts';
import { exampleWith, MISTAKES } from '../../test/support/mistakes.ts';
import type { Checks } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';

interface Surrounding {
  readonly file: string;
  readonly command: string;
  readonly around: (example: string) => string;
}

/** These programs print the address that the example has found, while the broker is still running. */
const SURROUNDINGS: Readonly<Record<string, Surrounding>> = {
  go: {
    file: 'broker_test.go',
    command: 'go test -v broker_test.go',
    around: (example) => `package broker
import "fmt"
${example}
func TestBroker(t *testing.T) {
fmt.Println(StartBroker(t).Bootstrap)
}
`,
  },
};

/** Returns true if the example starts a broker itself, and does not need a running one. */
const startsBroker = ({ text }: { readonly text: string }): boolean => text.includes('--stop-at-eof');

const isServed = (address: string): Promise<boolean> =>
  new Promise((tell) => {
    const socket = connect(Number(address.split(':').at(-1)), '127.0.0.1', () => {
      socket.destroy();
      tell(true);
    });
    socket.once('error', () => tell(false));
  });

function runWithBlumfeld(command: string, folder: string): SpawnSyncReturns<string> {
  const bin = join(folder, 'bin');
  mkdirSync(bin, { recursive: true });
  writeFileSync(join(bin, 'blumfeld'), `#!/bin/sh\nexec node '${resolve('build/bin/main.cjs')}' "$@"\n`);
  chmodSync(join(bin, 'blumfeld'), 0o755);
  const env = { ...process.env, PATH: `${bin}:${process.env.PATH}` };
  return spawnSync(command, { cwd: folder, env, shell: true, encoding: 'utf8', timeout: 300_000 });
}

/** Runs the test of the guide for Go, with the release of franz-go that compat/go has. */
export async function testInGo(checks: Checks): Promise<void> {
  const block = (wanted: string): string => examplesIn('docs/go.md').find(({ language }) => language === wanted)?.text ?? '';
  await checks.inFolder('go', (folder) => {
    for (const file of ['go.mod', 'go.sum']) copyFileSync(join('compat/go', file), join(folder, file));
    writeFileSync(join(folder, 'orders_test.go'), block('go'));
    for (const variable of ['BLUMFELD_WORST_CASE=0', 'BLUMFELD_WORST_CASE=1']) {
      const { status, stdout, stderr } = runWithBlumfeld(`export ${variable}\n${block('sh')}`, folder);
      const hasPassed = status === 0 && /^ok /m.test(stdout);
      checks.check(`docs/go.md: a test with a fault, with ${variable}`, hasPassed ? undefined : stdout + stderr);
    }
    writeFileSync(join(folder, 'orders_test.go'), exampleWith(MISTAKES.go));
    const red = runWithBlumfeld(block('sh'), folder);
    const isCaught = red.status === 1 && MISTAKES.go.failure.test(red.stdout);
    checks.check('docs/go.md: the test catches a duplicate', isCaught ? undefined : red.stdout + red.stderr);
  });
}

/** The service in the guide to `prove` has a mistake, which the guide's commands have to find. */
export async function proveService(checks: Checks): Promise<void> {
  const [service, commands] = examplesIn('docs/prove.md').filter(({ language }) => language !== 'mermaid');
  await checks.inFolder('prove', (folder) => {
    symlinkSync(resolve('node_modules'), join(folder, 'node_modules'));
    writeFileSync(join(folder, 'billing.mjs'), service?.text ?? '');
    const { status, stdout, stderr } = runWithBlumfeld(commands?.text ?? '', folder);
    checks.check('docs/prove.md: a lost record', status === 1 && /FAILED.*lost/.test(stdout) ? undefined : stdout + stderr);
  });
}

export async function startFromOtherLanguages(checks: Checks): Promise<void> {
  for (const { language, place, text } of examplesIn('docs/reference/clients.md').filter(startsBroker)) {
    const surrounding = SURROUNDINGS[language];
    if (surrounding === undefined) continue;
    const folder = temporaryFolder(language);
    writeFileSync(join(folder, surrounding.file), surrounding.around(text));
    const { stdout, stderr } = runWithBlumfeld(surrounding.command, folder);
    const address = /^\S+:\d+$/m.exec(stdout)?.[0];
    let fault: string | undefined;
    if (address === undefined) fault = stdout + stderr;
    else if (await isServed(address)) fault = `the broker on ${address} was left behind`;
    checks.check(`${place}: a broker started and stopped from ${language}`, fault);
    removeFolder(folder);
  }
}
