/**
 * Matches subscribed regular expressions. Yields to other requests, and matches large expressions
 * in a worker thread.
 */
import type { ResolvedRegex, ResolveRegexesEffect } from '../../machine/group/input.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { isExpensiveRe2Pattern, compileRe2Pattern } from '../../wire/re2-pattern.ts';
import type { Clock } from '../../world/clock.ts';
import { runInTimeSlices, ClockTimeSlicer } from '../../world/slices.ts';
import type { GroupWorkerThread } from './group-thread.ts';

export async function resolveRegexSubscriptions(
  { expressions, client }: ResolveRegexesEffect,
  image: MetadataImage,
  clock: Clock,
  thread: GroupWorkerThread,
): Promise<ReadonlyMap<string, ResolvedRegex>> {
  const timestampMs = clock.now();
  const version = image.offset;
  const topicNames = [...image.topicsByName.keys()];

  const topicsByExpression = new Map<string, readonly string[]>();
  for (const expression of expressions) {
    if (isExpensiveRe2Pattern(expression)) {
      topicsByExpression.set(expression, await matchInWorker(thread, expression, topicNames));
    } else {
      const matchSteps = matchInline(expression, topicNames);
      const slicer = new ClockTimeSlicer(clock, { mayItemsBeSlow: true });
      topicsByExpression.set(expression, await runInTimeSlices(matchSteps, slicer));
    }
  }

  // Without this filter, a pattern would reveal topics that the client may not describe.
  const allMatchedTopics = [...new Set([...topicsByExpression.values()].flat())];
  const authorizedTopics = client.filterDescribableTopics?.(allMatchedTopics);
  const filterAuthorized = (topics: readonly string[]) =>
    new Set(
      authorizedTopics === undefined ? topics : topics.filter((name) => authorizedTopics.has(name)),
    );

  return new Map(
    [...topicsByExpression].map(([expression, topics]) => [
      expression,
      { topics: filterAuthorized(topics), version, timestampMs },
    ]),
  );
}

async function matchInWorker(
  thread: GroupWorkerThread,
  expression: string,
  topicNames: readonly string[],
): Promise<readonly string[]> {
  const topics = await thread.run({ kind: 'match', expression, topics: topicNames.join('\n') });
  return topics === undefined || topics === '' ? [] : topics.split('\n');
}

function* matchInline(
  expression: string,
  topicNames: readonly string[],
): Generator<undefined, readonly string[]> {
  const topics: string[] = [];
  const pattern = compileRe2Pattern(expression);
  if (pattern === undefined) return topics;

  for (const name of topicNames) {
    if (pattern.matches(name)) topics.push(name);
    yield;
  }
  return topics;
}
