/**
 * Keeps the ids of schemas valid after a reset or a restore, because serializers cache them and do
 * not register again.
 */
import { Registry } from '../../registry/registry.ts';
import {
  buildIdPreservingRecords,
  selectRecordsMissingFromState,
} from '../../registry/schemas/pre-reset-ids.ts';
import { createSchemasTopic, type NewRecord } from '../../registry/topic/schemas-topic.ts';
import { SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import { createInProcessClient, type LocalBroker } from '../own-broker.ts';
import type { WaitUntil } from './former-producers.ts';
import { chunkBySize } from '../../basics/chunk-by-size.ts';

/**
 * The size limit for a batch of schema records. It is well below Kafka's default limit for a batch.
 */
const MAX_BATCH_LENGTH = 200_000;

const createRegistry = (broker: LocalBroker): Registry =>
  new Registry({ kafka: createInProcessClient(broker), formats: [], topic: SCHEMAS_TOPIC });

/**
 * Returns the records with which the current schemas can be written again under the same ids. Call
 * it only on the leader of the schemas topic, because a request to another broker would be held
 * during the reset.
 */
export async function captureSchemaRecords(broker: LocalBroker): Promise<readonly NewRecord[]> {
  return buildIdPreservingRecords(await createRegistry(broker).readState());
}

/**
 * Writes the captured schemas again, after those of `writeInitialSchemas`. Only the leader of the
 * schemas topic writes.
 */
export async function restoreSchemaRecords(
  broker: LocalBroker,
  capturedRecords: readonly NewRecord[],
  waitUntil: WaitUntil,
  writeInitialSchemas: () => Promise<unknown> | undefined,
): Promise<void> {
  const { services } = broker;
  const getLeaderId = (): number | undefined => services.image.partition(SCHEMAS_TOPIC, 0)?.leader;
  if (getLeaderId() === undefined) {
    await createSchemasTopic(createInProcessClient(broker), SCHEMAS_TOPIC);
  }

  await waitUntil(`created topic ${SCHEMAS_TOPIC}`, () =>
    getLeaderId() === services.nodeId
      ? services.partitions.find(SCHEMAS_TOPIC, 0)?.isLeader === true
      : getLeaderId() !== undefined,
  );
  if (getLeaderId() !== services.nodeId) return;

  await writeInitialSchemas();
  const registry = createRegistry(broker);
  const missingRecords = selectRecordsMissingFromState(await registry.readState(), capturedRecords);
  for (const records of splitIntoSchemaBatches(missingRecords)) {
    await registry.applyChange(() => ({ records, result: undefined }));
  }
}

export const splitIntoSchemaBatches = (records: readonly NewRecord[]) =>
  chunkBySize(records, MAX_BATCH_LENGTH, ({ key, value }) => key.length + (value?.length ?? 0));
