/**
 * Rewords error messages to those of Kafka releases with ZooKeeper. Covers the messages that the
 * test suites of client libraries compare.
 */
import type { ApiName } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { type Handler, NO_REPLY, type Reply } from '../context.ts';

/** Receives today's message of a result, and returns that of the older release. */
type ErrorMessageRewriter = (message: string, errorCode: number) => string | null;

/**
 * Pairs of a pattern for this broker's usual message, and the message that ZooKeeper clusters from
 * release 1.0 on have instead.
 */
const ZOOKEEPER_MESSAGE_REPLACEMENTS: readonly (readonly [RegExp, string])[] = [
  [
    /^Unable to replicate the partition .* factor of (\d+) cannot be reached because only (\d+) broker[^.]*\./,
    'Replication factor: $1 larger than available brokers: $2.',
  ],
  [/^Replication factor must be larger than 0, .*$/, 'Replication factor must be larger than 0.'],
  [
    /^Number of partitions was set to an invalid .*$/,
    'Number of partitions must be larger than 0.',
  ],
  [/^Topic already has (\d+) partition\(s\)\.$/, 'Topic already has $1 partitions.'],
  [
    /^The topic \S+ currently has (\d+) partition\(s\); (-?\d+) would not be an increase\.$/,
    'Topic currently has $1 partitions, which is higher than the requested $2.',
  ],
];

export const toZooKeeperMessage: ErrorMessageRewriter = (message) =>
  ZOOKEEPER_MESSAGE_REPLACEMENTS.reduce(
    (text, [currentPattern, olderMessage]) => text.replace(currentPattern, olderMessage),
    message,
  );

/** Release 0.11 has the messages about counts in lower case and without a full stop. */
export const toLowerCaseIfInvalidCountMessage: ErrorMessageRewriter = (message) =>
  /^(?:Replication factor|Number of partitions)\b.*\.$/.test(message)
    ? message.slice(0, -1).toLowerCase()
    : message;

export const toShortSaslMessage: ErrorMessageRewriter = (message) =>
  message.replace(' during authentication due to ', ' due to ');

export const toNullMessageOnSuccess: ErrorMessageRewriter = (message, errorCode) =>
  errorCode === ErrorCode.NONE ? null : message;

/** Rewords every error message in the responses of a handler. */
export function withRewrittenErrorMessages<N extends ApiName>(
  rewriteMessage: ErrorMessageRewriter,
  handler: Handler<N> | null,
): Handler<N> | null {
  if (handler === null) return null;
  return async (request, context) => {
    const reply = await handler(request, context);
    return reply === NO_REPLY ? reply : (rewriteErrorMessages(reply, rewriteMessage) as Reply<N>);
  };
}

function rewriteErrorMessages(value: unknown, rewriteMessage: ErrorMessageRewriter): unknown {
  if (Array.isArray(value)) {
    return value.map((element) => rewriteErrorMessages(element, rewriteMessage));
  }
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return value;

  const fields = Object.fromEntries(
    Object.entries(value).map(([name, field]) => [
      name,
      rewriteErrorMessages(field, rewriteMessage),
    ]),
  );

  // A missing message counts as the empty string, because it is encoded as one.
  const { errorCode, errorMessage = '' } = fields;
  if (typeof errorCode !== 'number' || typeof errorMessage !== 'string') return fields;

  const olderMessage = rewriteMessage(errorMessage, errorCode);
  return olderMessage === errorMessage ? fields : { ...fields, errorMessage: olderMessage };
}
