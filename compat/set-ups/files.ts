/** Turns the texts and stores of a set-up into variables and files. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { getCertificate, getChain } from './certificates.ts';
import type { SetUp } from './set-up.ts';
import { writeStore } from './stores.ts';
import { KEY_SET } from './tokens.ts';

const PLACEHOLDER_PATTERN = /\{\{([\w-]+)\.(pem|key)(?::([\w-]+))?(?::([\w-]+))?( escaped| spaced)?\}\}/g;

/**
 * Fills in `{{jwks}}`, `{{NAME.pem}}`, `{{NAME.key}}`, and `{{NAME.key:PASSWORD[:SCHEME]}}` for an encrypted key. With
 * ` escaped` before the braces, the lines are continued as in a properties file. With ` spaced`, they are joined by spaces.
 */
export const fillIn = (text: string): string =>
  text.replaceAll('{{jwks}}', KEY_SET).replaceAll(PLACEHOLDER_PATTERN, (_, ...groups: (string | undefined)[]) => {
    const [name = '', kind, password, scheme, layout] = groups;
    const pem = kind === 'pem' ? getChain(name) : exportKey(name, password, scheme);
    return layout === undefined ? pem : pem.trim().replaceAll('\n', layout === ' escaped' ? '\\n\\\n' : ' ');
  });

/** Java 17 does not decrypt the PEM keys of OpenSSL's default scheme, PBES2. */
function exportKey(name: string, passphrase: string | undefined, scheme = 'PBE-SHA1-3DES'): string {
  const { key } = getCertificate(name);
  if (passphrase === undefined) return key;

  const providers = scheme === 'PBE-MD5-DES' ? ['-provider', 'legacy', '-provider', 'default'] : [];
  const options = ['-v1', scheme, ...providers, '-passout', `pass:${passphrase}`];
  return execFileSync('openssl', ['pkcs8', '-topk8', ...options], { input: key, encoding: 'utf8' });
}

export const mapValues = (values: Readonly<Record<string, string>>, map: (text: string) => string): Record<string, string> =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [name, map(value)]));

/** Writes the files below `root`, which stands for the root of the container. */
export function writeFiles(root: string, files: SetUp['files'], prepareText: (text: string) => string): void {
  mkdirSync(root, { recursive: true });
  for (const [containerPath, content] of Object.entries(files ?? {})) {
    const path = join(root, containerPath);
    mkdirSync(dirname(path), { recursive: true });
    if (typeof content === 'string') writeFileSync(path, prepareText(content));
    else writeStore(path, content);
  }
}
