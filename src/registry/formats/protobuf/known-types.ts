/** The types that schemas can use without a reference. */
import { DESCRIPTOR_FILES } from './descriptor-files.ts';
import { WELL_KNOWN_FILES } from './known-files.ts';
import { parseProtoFile } from './parser.ts';
import { TypeScope } from './scope.ts';

let cachedScope: TypeScope | undefined;

export function getWellKnownTypes(): TypeScope {
  cachedScope ??= new TypeScope(
    Object.values({ ...DESCRIPTOR_FILES, ...WELL_KNOWN_FILES }).map(parseProtoFile),
  );
  return cachedScope;
}
