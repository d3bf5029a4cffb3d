/** Finds the names that an application builds from another one, as Spring does with `TOPIC.DLT`. */
import type { NameMapping } from '../../basics/name-mapping.ts';
import { replaceRandomParts } from '../../lab/needs-and-risks/stable-names.ts';

/** Matches the only characters that can separate words in the name of a Kafka topic. */
export const WORD_END_PATTERN = /[._-]/g;

/** The derived name is `prefix + base + suffix`. */
export interface Derivation {
  readonly prefix: string;
  readonly base: string;
  readonly suffix: string;
}

/**
 * Whether the text has a letter outside its random parts. Digits do not count, because any number
 * may be random.
 */
export const hasFixedWord = (text: string): boolean =>
  /[a-z]/i.test(replaceRandomParts(text, () => ''));

/** Returns how `name` extends any of `names` by a word, with the longest base first. */
export function listDerivations(name: string, names: ReadonlySet<string>): Derivation[] {
  const wordEnds = [...name.matchAll(WORD_END_PATTERN)].map(({ index }) => index);
  const derivations: Derivation[] = [];

  for (const start of [0, ...wordEnds.map((index) => index + 1)]) {
    for (const end of [...wordEnds, name.length]) {
      const base = name.slice(start, end);
      if (!names.has(base)) continue;

      const prefix = name.slice(0, start);
      const suffix = name.slice(end);
      if (hasFixedWord(prefix) || hasFixedWord(suffix)) derivations.push({ prefix, base, suffix });
    }
  }
  return derivations.sort((a, b) => b.base.length - a.base.length);
}

export const deriveName = (base: string, { prefix, suffix }: Derivation): string =>
  `${prefix}${base}${suffix}`;

export const deriveMapping = ({ from, to }: NameMapping, derivation: Derivation): NameMapping => ({
  from: deriveName(from, derivation),
  to: deriveName(to, derivation),
});
