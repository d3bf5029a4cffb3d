/**
 * Subscriptions by regular expression. The effect `resolveExpressions` requests the matching topics for all expressions of a
 * group at once, and the result comes back as input. The effect names the client whose heartbeat caused it, and only topics that
 * this client may describe can match. Until the result arrives, a new expression matches no topics.
 */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import { findPatternError } from '../../../wire/re2-pattern.ts';
import { groupOf } from '../epochs/members.ts';
import { groupEpochRecord } from '../epochs/records.ts';
import type { GroupClient } from '../group-client.ts';
import type { GroupInput } from '../input.ts';
import { copyOfSubscriptions, count, countMatches } from '../subscriptions.ts';
import { type Turn, reply } from '../turn.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import type { ConsumerMember } from './member.ts';
import { expressionRecord, expressionTombstone } from './records.ts';
import type { Refusal } from '../refusal.ts';
import { metadataHashOf } from '../seen-topics.ts';

/** `resolved`: the topics of the new subscription are known. */
export type ExpressionChange = 'none' | 'changed' | 'resolved';

/** Minimum time between two requests for the matching topics of a group's expressions. */
const SHORTEST_REFRESH_INTERVAL_MS = 10_000;

export function changeExpression(
  turn: Turn,
  group: ConsumerGroup,
  before: ConsumerMember,
  after: ConsumerMember,
  client: GroupClient,
): ExpressionChange | Refusal {
  const { groupId, subscriptions } = group;
  const was = before.topicRegex ?? '';
  const is = after.topicRegex ?? '';
  let change: ExpressionChange = 'none';
  let isUnknown = false;
  if (before.topicRegex !== after.topicRegex) {
    change = 'changed';
    if (was !== '' && subscriptions.expressions.get(was) === 1) turn.records.push(expressionTombstone(groupId, was));
    if (is === '') {
      if (was !== '') change = 'resolved';
    } else if (!subscriptions.expressions.has(is)) {
      const reason = client.expression === undefined ? (findPatternError(is) ?? null) : client.expression.error;
      if (reason !== null) {
        const message = `SubscribedTopicRegex \`${is}\` is not a valid regular expression: ${reason}.`;
        return { error: ErrorCode.INVALID_REGULAR_EXPRESSION, message };
      }
      isUnknown = true;
    } else if (group.resolved.has(is)) change = 'resolved';
  }
  if (isUnknown || subscriptions.expressions.size > 0) resolve(turn, group, was, is, isUnknown, client);
  return change;
}

/** Requests the matching topics for all expressions of the group if any of them are unknown or outdated. */
function resolve(turn: Turn, group: ConsumerGroup, was: string, is: string, isUnknown: boolean, client: GroupClient): void {
  const { groupId, resolved } = group;
  const { topics } = turn.volatile;
  if (topics.resolving.has(groupId)) return;
  const [last] = resolved.values();
  const { timeMs } = turn.now;
  if (last !== undefined && timeMs <= last.timestampMs + SHORTEST_REFRESH_INTERVAL_MS) return;
  const expressions = new Map(group.subscriptions.expressions);
  if (was !== '') count(expressions, was, -1);
  if (is !== '') count(expressions, is, 1);
  const isOutdated =
    isUnknown ||
    expressions.size !== resolved.size ||
    (last?.version ?? 0) < topics.lastCreated ||
    (last !== undefined && timeMs > last.timestampMs + turn.config.consumer.regexRefreshIntervalMs);
  if (!isOutdated || expressions.size === 0) return;
  topics.resolving.add(groupId);
  turn.effects.push({ kind: 'resolveExpressions', groupId, expressions: [...expressions.keys()], client });
  turn.after.push({ kind: 'expressions', groupId });
}

type Resolved = Extract<GroupInput, { kind: 'expressionsResolved' }>;

export function expressionsResolved(turn: Turn, requestId: number, { groupId, resolved }: Resolved): void {
  turn.volatile.topics.resolving.delete(groupId);
  reply(turn, requestId, { kind: 'expressionsResolved' });
  const group = groupOf<ConsumerGroup>(turn, 'consumer', groupId);
  if (group === undefined) return;
  const subscriptions = copyOfSubscriptions(group.subscriptions);
  let rises = false;
  for (const [expression, after] of resolved) {
    if (!subscriptions.expressions.has(expression)) continue;
    const before = group.resolved.get(expression)?.topics ?? NO_TOPICS;
    if (before.size !== after.topics.size || [...after.topics].some((topic) => !before.has(topic))) {
      rises = true;
      countMatches(subscriptions, before, -1);
      countMatches(subscriptions, after.topics, 1);
    }
    turn.records.push(expressionRecord(groupId, expression, after));
  }
  const metadataHash = metadataHashOf(turn, subscriptions);
  if (!rises && metadataHash === group.metadataHash) return;
  turn.records.push(groupEpochRecord('consumer', groupId, group.epoch + 1, { metadataHash }));
  turn.volatile.topics.seenAt.set(groupId, group.epoch + 1);
}

const NO_TOPICS: ReadonlySet<string> = new Set();
