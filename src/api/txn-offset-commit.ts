/**
 * TxnOffsetCommit, versions 0 to 6: stores committed offsets as part of a transaction.
 *
 * Later versions add the leader epoch (2, KIP-320), the group member (3, KIP-447), TRANSACTION_ABORTABLE (4, KIP-890) and topic
 * ids (6). From version 5 on, the broker adds the group's partition of `__consumer_offsets` to the transaction (KIP-890).
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Context, Handler, Partition, Request, VerificationSupport } from './context.ts';
import { claimOf } from './shared/producer-claim.ts';
import { OffsetTopics, readableTopics } from './shared/offset-topics.ts';
import { NO_SEQUENCE } from '../wire/record-batch.ts';

const LOADING_FROM_VERSION = 2;
const ABORTABLE_FROM_VERSION = 4;
const ADDS_FROM_VERSION = 5;
const TOPIC_IDS_FROM_VERSION = 6;

export const txnOffsetCommit: Handler<'txnOffsetCommit'> = async (request, context) => {
  const { groups, image, apiVersion } = context;
  const byId = apiVersion >= TOPIC_IDS_FROM_VERSION;
  const asked = new OffsetTopics(request.topics, image, byId, readableTopics(context, 'TxnOffsetCommit'));
  if (asked.existing.length > 0) {
    const topics = asked.existing;
    const response = await groups.commitInTransaction({ ...request, topics }, apiVersion, (partition) =>
      verify(request, partition, context),
    );
    const answered = response.topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((one) => ({ ...one, errorCode: asVersion(one.errorCode, apiVersion) })),
    }));
    // Topics need to be merged only if some of them were refused here.
    if (asked.allExist) return { throttleTimeMs: 0, topics: answered.map((topic) => asked.named(topic)) };
    for (const topic of answered) {
      for (const { partitionIndex, errorCode } of topic.partitions) asked.answer(topic, partitionIndex, errorCode);
    }
  }
  return { throttleTimeMs: 0, topics: asked.answers() };
};

async function verify(request: Request<'txnOffsetCommit'>, partition: Partition, context: Context) {
  const wanted = [{ partition, baseSequence: NO_SEQUENCE }];
  const [verified] = await context.transactionVerifier.verify(claimOf(request), supportOf(context.apiVersion), wanted);
  if (verified === undefined) throw new Error('the verification of one partition returned no result');
  return verified;
}

function supportOf(apiVersion: number): VerificationSupport {
  if (apiVersion >= ADDS_FROM_VERSION) return 'adds';
  return apiVersion >= ABORTABLE_FROM_VERSION ? 'abortable' : 'none';
}

function asVersion(errorCode: number, apiVersion: number): number {
  const isLoading = errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
  return apiVersion < LOADING_FROM_VERSION && isLoading ? ErrorCode.COORDINATOR_NOT_AVAILABLE : errorCode;
}
