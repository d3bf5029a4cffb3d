/** Runs the examples in docs/clients.md against a secured broker, with the settings in docs/reference/clients.md. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runCommand } from '../../test/support/child-broker.ts';

export const SECURED = 'A secured broker';

/** Matches the settings in each program, which are then replaced by those for a secured broker. */
const SETTINGS: Readonly<Record<string, RegExp>> = {
  java: /^ *Map<String, Object> settings = .*;$/m,
  python: /^settings = .*$/m,
};
const KCAT = 'kcat.conf';

export interface Block {
  readonly kind: string;
  readonly text: string;
}

/** Starts the secured broker as described on the page. Its data is where the settings for clients expect the CA certificate. */
export async function startSecured(folder: string): Promise<{ readonly address: string; stop(): Promise<void> }> {
  const child = runCommand(['start', '--port', '0', '--tls', 'auto', '--user', 'alice:secret'], {}, folder);
  const address = `localhost:${await child.port()}`;
  const stop = async (): Promise<void> => {
    child.process.kill('SIGTERM');
    await child.ended;
  };
  return { address, stop };
}

/**
 * Returns the code blocks of an example with the settings from `secured`. Returns undefined if there are no settings for this
 * language. Also writes the configuration file for kcat.
 */
export function withSettings(blocks: readonly Block[], secured: readonly Block[], folder: string): Block[] | undefined {
  if (blocks.some(({ text }) => text.includes('kcat '))) {
    const settings = secured.find(({ text }) => text.startsWith('security.protocol') && text.includes('sasl.username'));
    if (settings === undefined) return undefined;
    writeFileSync(join(folder, KCAT), settings.text);
    return blocks.map(({ kind, text }) => ({ kind, text: text.replaceAll('kcat -b', `kcat -F ${KCAT} -b`) }));
  }
  const language = blocks.find(({ kind }) => SETTINGS[kind] !== undefined)?.kind ?? '';
  const plain = SETTINGS[language];
  const settings = secured.find(({ kind }) => kind === language);
  if (plain === undefined || settings === undefined) return undefined;
  return blocks.map(({ kind, text }) => ({ kind, text: kind === language ? text.replace(plain, () => settings.text) : text }));
}
