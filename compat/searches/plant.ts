/** A hook for Node's module loader: plants the mistake that `MISTAKE` names. The files stay unchanged. */
import type { LoadHook } from 'node:module';
import { MISTAKES } from './mistakes.ts';

export const load: LoadHook = async (url, context, nextLoad) => {
  const loaded = await nextLoad(url, context);
  const changes = MISTAKES[process.env['MISTAKE'] ?? '']?.changes.filter(([file]) => url.endsWith(`/build/src/${file}`)) ?? [];
  if (changes.length === 0) return loaded;
  let source = Buffer.from(loaded.source as Uint8Array).toString();
  for (const [file, text, replacement] of changes) {
    const parts = source.split(text);
    if (parts.length !== 2) throw new Error(`${file} contains this text ${parts.length - 1} times, and not once: ${text}`);
    source = parts.join(replacement);
  }
  return { ...loaded, source };
};
