/** The types that schemas can use without a reference. */
import { DESCRIPTOR_FILES } from './descriptor-files.ts';
import { KNOWN_FILES } from './known-files.ts';
import { parseFile } from './parser.ts';
import { Scope } from './scope.ts';

let known: Scope | undefined;

export function knownTypes(): Scope {
  known ??= new Scope(Object.values({ ...DESCRIPTOR_FILES, ...KNOWN_FILES }).map(parseFile));
  return known;
}
