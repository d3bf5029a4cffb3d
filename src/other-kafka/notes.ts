/**
 * Notes that fixtures leave for each other in a cluster. A note is the quota of a client id that no
 * client has. Tests do not see it as a topic or group, and each broker applies the changes of all
 * notes in the same order.
 */
import { changeQuota, listMatchingQuotas } from '../admin/quotas.ts';
import type { ApiResponse, SendRequest, Kafka } from '../client/kafka.ts';

/**
 * The two numbers that a note can store. Both are whole numbers above 0, since they are stored as
 * quota values.
 */
export interface FixtureNote {
  readonly value?: number | undefined;
  readonly heartbeat?: number | undefined;
}

export type FixtureNotesByName = ReadonlyMap<string, FixtureNote>;

export const FIXTURE_NOTE_CLIENT_ID_PREFIX = 'blumfeld-fixtures-';
const VALUE_QUOTA = 'producer_byte_rate';
const HEARTBEAT_QUOTA = 'consumer_byte_rate';

/** Reads all notes from the broker `nodeId`, or from any broker if it is omitted. */
export async function fetchFixtureNotes(
  kafka: Kafka,
  nodeId?: number,
): Promise<FixtureNotesByName> {
  const targetKafka: Kafka = nodeId === undefined ? kafka : pinToBroker(kafka, nodeId);
  const quotas = await listMatchingQuotas({ clientId: undefined }, targetKafka);

  const notes = new Map<string, FixtureNote>();
  for (const { entity, values } of quotas) {
    if (entity.clientId?.startsWith(FIXTURE_NOTE_CLIENT_ID_PREFIX) !== true) continue;

    const name = entity.clientId.slice(FIXTURE_NOTE_CLIENT_ID_PREFIX.length);
    notes.set(name, { value: values[VALUE_QUOTA], heartbeat: values[HEARTBEAT_QUOTA] });
  }
  return notes;
}

const pinToBroker = (kafka: Kafka, nodeId: number): Kafka => ({
  clock: kafka.clock,
  random: kafka.random,
  sendToAnyBroker: (name, request) => kafka.sendToBroker(nodeId, name, request),
  sendToController: (name, request) => kafka.sendToController(name, request),
  sendToBroker: (...request) => kafka.sendToBroker(...request),
  sendToCoordinator: (...request) => kafka.sendToCoordinator(...request),
  listBrokerIds: () => kafka.listBrokerIds(),
  supportsApi: (name, version) => kafka.supportsApi(name, version),
});

/**
 * Removes the notes from DescribeClientQuotas responses, so that `explain` does not report them as
 * quotas that throttle clients.
 */
export const withoutFixtureNotes =
  (sendRequest: SendRequest): SendRequest =>
  async (name, request) => {
    const response = await sendRequest(name, request);
    if (name !== 'describeClientQuotas') return response;

    const { entries } = response as ApiResponse<'describeClientQuotas'>;
    const nonNoteEntries = entries?.filter(
      ({ entity }) =>
        !entity.some(({ entityName }) => entityName?.startsWith(FIXTURE_NOTE_CLIENT_ID_PREFIX)),
    );
    return { ...response, entries: nonNoteEntries ?? null };
  };

/** Creates or updates a note. A number that is undefined keeps its stored value. */
export function writeFixtureNote(
  name: string,
  { value, heartbeat }: FixtureNote,
  kafka: Kafka,
): Promise<void> {
  const quotaValues = {
    ...(value === undefined ? {} : { [VALUE_QUOTA]: value }),
    ...(heartbeat === undefined ? {} : { [HEARTBEAT_QUOTA]: heartbeat }),
  };
  return changeQuota(
    { entity: { clientId: FIXTURE_NOTE_CLIENT_ID_PREFIX + name }, set: quotaValues },
    kafka,
  );
}

export const removeFixtureNote = (name: string, kafka: Kafka): Promise<void> =>
  changeQuota(
    {
      entity: { clientId: FIXTURE_NOTE_CLIENT_ID_PREFIX + name },
      remove: [VALUE_QUOTA, HEARTBEAT_QUOTA],
    },
    kafka,
  );
