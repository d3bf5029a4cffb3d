/**
 * What two versions of a schema differ in, a line for each difference, named by its place:
 * `request.topics.partitions.highWatermark`.
 */

type Json = unknown;

const isObject = (value: Json): value is Readonly<Record<string, Json>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Fields and structs are told apart by name; of everything else the order counts. */
const isNamed = (value: Json): value is readonly { readonly name: string }[] =>
  Array.isArray(value) && value.length > 0 && value.every((one) => isObject(one) && typeof one['name'] === 'string');

export function differences(before: Json, after: Json, place = ''): string[] {
  if (isNamed(before) || isNamed(after)) {
    const old = byName(before);
    const now = byName(after);
    const lines = membersOf(old, now, (name) => `${place === '' ? '' : `${place}.`}${name}`);
    const [oldOrder, newOrder] = [[...old.keys()], [...now.keys()]].map((names) =>
      names.filter((name) => old.has(name) && now.has(name)),
    );
    if (oldOrder?.join() !== newOrder?.join()) lines.push(`${place}: order is now ${newOrder?.join(', ')}`);
    return lines;
  }
  if (isObject(before) && isObject(after)) {
    const join = (name: string): string => {
      if (name === 'fields') return place;
      return place === '' ? name : `${place}.${name}`;
    };
    return membersOf(new Map(Object.entries(before)), new Map(Object.entries(after)), join);
  }
  const old = JSON.stringify(before);
  const now = JSON.stringify(after);
  return old === now ? [] : [`${place}: ${old} is now ${now}`];
}

function byName(value: Json): Map<string, Json> {
  return new Map(isNamed(value) ? value.map((one) => [one.name, one]) : []);
}

function membersOf(
  before: ReadonlyMap<string, Json>,
  after: ReadonlyMap<string, Json>,
  placeOf: (name: string) => string,
): string[] {
  const lines: string[] = [];
  for (const [name, value] of before) {
    if (after.has(name)) lines.push(...differences(value, after.get(name), placeOf(name)));
    else lines.push(`${placeOf(name)}: gone, was ${summary(value)}`);
  }
  for (const [name, value] of after) if (!before.has(name)) lines.push(`${placeOf(name)}: new, ${summary(value)}`);
  return lines;
}

function summary(value: Json): string {
  if (!isObject(value) || !('name' in value)) return JSON.stringify(value);
  return `${String(value['type'] ?? 'struct')} in ${String(value['versions'])}`;
}
