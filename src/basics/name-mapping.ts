/** Translates names by patterns in which `*` stands for any text. */

/** Each `*` in `to` gets the text of the corresponding one in `from`. */
export interface NameMapping {
  readonly from: string;
  readonly to: string;
}

interface MappedName {
  readonly name: string;
  readonly mapping: NameMapping;
  /** The texts that the remaining `*`s of `from` have matched, if `to` has fewer `*`s. */
  readonly droppedTexts: readonly string[];
}

type NameLookup = (name: string) => MappedName | undefined;

export const isExactMapping = ({ from }: NameMapping): boolean => !from.includes('*');

/** An exact mapping wins over a pattern. Otherwise, the first one that matches applies. */
export function createNameLookup(mappings: readonly NameMapping[]): NameLookup {
  const exactMappings = mappings.filter(isExactMapping).toReversed();
  const exactMappingByName = new Map(exactMappings.map((mapping) => [mapping.from, mapping]));
  const patternMappings = mappings.filter((mapping) => !isExactMapping(mapping));

  return (name) => {
    const exactMapping = exactMappingByName.get(name);
    if (exactMapping !== undefined) {
      return { name: exactMapping.to, mapping: exactMapping, droppedTexts: [] };
    }

    for (const mapping of patternMappings) {
      const texts = matchWildcards(mapping.from, name);
      if (texts === undefined) continue;

      const mappedName = mapping.to.replaceAll('*', () => texts.shift() ?? '');
      return { name: mappedName, mapping, droppedTexts: texts };
    }
    return undefined;
  };
}

/** Returns the text of each `*`. An earlier one takes as much as it can. */
function matchWildcards(pattern: string, name: string): string[] | undefined {
  const [prefix = '', ...separators] = pattern.split('*');
  const suffix = separators.pop() ?? '';
  const isLongEnough = name.length >= prefix.length + suffix.length;
  if (!isLongEnough || !name.startsWith(prefix) || !name.endsWith(suffix)) return undefined;

  const laterTexts: string[] = [];
  let rest = name.slice(prefix.length, name.length - suffix.length);
  for (const separator of separators.toReversed()) {
    const index = rest.lastIndexOf(separator);
    if (index === -1) return undefined;

    laterTexts.unshift(rest.slice(index + separator.length));
    rest = rest.slice(0, index);
  }
  return [rest, ...laterTexts];
}
