/**
 * Runs the examples in docs/reference/clients.md that start a broker from other languages. The examples are not changed, but each is
 * inserted into a minimal program in its language.
 */
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join, resolve } from 'node:path';
import { examplesIn } from '../../test/support/examples.ts';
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
export const startsBroker = ({ text }: { readonly text: string }): boolean => text.includes('--stop-at-eof');

const isServed = (address: string): Promise<boolean> =>
  new Promise((tell) => {
    const socket = connect(Number(address.split(':').at(-1)), '127.0.0.1', () => {
      socket.destroy();
      tell(true);
    });
    socket.once('error', () => tell(false));
  });

export async function startFromOtherLanguages(checks: Checks): Promise<void> {
  for (const { language, place, text } of examplesIn('docs/reference/clients.md').filter(startsBroker)) {
    const surrounding = SURROUNDINGS[language];
    if (surrounding === undefined) continue;
    const folder = temporaryFolder(language);
    const bin = join(folder, 'bin');
    mkdirSync(bin, { recursive: true });
    writeFileSync(join(bin, 'blumfeld'), `#!/bin/sh\nexec node '${resolve('build/bin/main.cjs')}' "$@"\n`);
    chmodSync(join(bin, 'blumfeld'), 0o755);
    writeFileSync(join(folder, surrounding.file), surrounding.around(text));
    const { stdout, stderr } = spawnSync(surrounding.command, {
      cwd: folder,
      env: { ...process.env, PATH: `${bin}:${process.env.PATH}` },
      shell: true,
      encoding: 'utf8',
      timeout: 120_000,
    });
    const address = /^\S+:\d+$/m.exec(stdout)?.[0];
    const fault =
      address === undefined
        ? stdout + stderr
        : (await isServed(address))
          ? `the broker on ${address} was left behind`
          : undefined;
    checks.check(`${place}: a broker started and stopped from ${language}`, fault);
    removeFolder(folder);
  }
}
