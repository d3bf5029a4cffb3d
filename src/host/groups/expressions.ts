/** Matches subscribed regular expressions. Yields to other requests, and matches large expressions in a worker thread. */
import type { ResolvedRegex, ResolveRegexesEffect } from '../../machine/group/input.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { isLargePattern, compileRe2Pattern } from '../../wire/re2-pattern.ts';
import type { Clock } from '../../world/clock.ts';
import { inSlices, Slices } from '../../world/slices.ts';
import type { GroupThread } from './group-thread.ts';

export async function resolvedExpressions(
  { expressions, client }: ResolveRegexesEffect,
  image: MetadataImage,
  clock: Clock,
  thread: GroupThread,
): Promise<ReadonlyMap<string, ResolvedRegex>> {
  const timestampMs = clock.now();
  const version = image.offset;
  const names = [...image.topicsByName.keys()];
  const matched = new Map<string, readonly string[]>();
  for (const expression of expressions) {
    const isLarge = isLargePattern(expression);
    matched.set(
      expression,
      await (isLarge
        ? matchedBy(thread, expression, names)
        : inSlices(matchedHere(expression, names), new Slices(clock, { areItemsLarge: true }))),
    );
  }
  const all = [...new Set([...matched.values()].flat())];
  const allowed = client.filterDescribableTopics?.(all);
  const seen = (topics: readonly string[]) =>
    new Set(allowed === undefined ? topics : topics.filter((name) => allowed.has(name)));
  return new Map([...matched].map(([expression, topics]) => [expression, { topics: seen(topics), version, timestampMs }]));
}

async function matchedBy(thread: GroupThread, expression: string, names: readonly string[]): Promise<readonly string[]> {
  const topics = await thread.do({ kind: 'match', expression, topics: names.join('\n') });
  return topics === undefined || topics === '' ? [] : topics.split('\n');
}

function* matchedHere(expression: string, names: readonly string[]): Generator<undefined, readonly string[]> {
  const topics: string[] = [];
  const pattern = compileRe2Pattern(expression);
  if (pattern === undefined) return topics;
  for (const name of names) {
    if (pattern.matches(name)) topics.push(name);
    yield;
  }
  return topics;
}
