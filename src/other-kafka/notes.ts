/**
 * Notes that fixtures leave for each other in a cluster. A note is the quota of a client id that no client has. Tests do not see
 * it as a topic or group, and each broker applies the changes of all notes in the same order.
 */
import { changeQuota, listMatchingQuotas } from '../admin/quotas.ts';
import type { ApiResponse, SendRequest, Kafka } from '../client/kafka.ts';

/** Whole numbers above 0. */
export interface Note {
  readonly value?: number | undefined;
  readonly heartbeat?: number | undefined;
}

export type Notes = ReadonlyMap<string, Note>;

export const NOTE_PREFIX = 'blumfeld-fixtures-';
const VALUE_QUOTA = 'producer_byte_rate';
const HEARTBEAT_QUOTA = 'consumer_byte_rate';

/** Without `nodeId`, asks any broker. */
export async function notesOf(kafka: Kafka, nodeId?: number): Promise<Notes> {
  const asked: Kafka = nodeId === undefined ? kafka : sendingTo(kafka, nodeId);
  const quotas = await listMatchingQuotas({ clientId: undefined }, asked);
  return new Map(
    quotas.flatMap(({ entity: { clientId }, values }) =>
      clientId?.startsWith(NOTE_PREFIX) === true
        ? [[clientId.slice(NOTE_PREFIX.length), { value: values[VALUE_QUOTA], heartbeat: values[HEARTBEAT_QUOTA] }]]
        : [],
    ),
  );
}

const sendingTo = (kafka: Kafka, nodeId: number): Kafka => ({
  clock: kafka.clock,
  random: kafka.random,
  sendToAnyBroker: (name, request) => kafka.sendToBroker(nodeId, name, request),
  sendToController: (name, request) => kafka.sendToController(name, request),
  sendToBroker: (...request) => kafka.sendToBroker(...request),
  sendToCoordinator: (...request) => kafka.sendToCoordinator(...request),
  listBrokerIds: () => kafka.listBrokerIds(),
  supportsApi: (name, version) => kafka.supportsApi(name, version),
});

/** Leaves the notes out of the lists of quotas, so that no explanation suspects them. */
export const withoutNotes =
  (ask: SendRequest): SendRequest =>
  async (name, request) => {
    const answer = await ask(name, request);
    if (name !== 'describeClientQuotas') return answer;
    const { entries } = answer as ApiResponse<'describeClientQuotas'>;
    const others = entries?.filter(({ entity }) => !entity.some(({ entityName }) => entityName?.startsWith(NOTE_PREFIX)));
    return { ...answer, entries: others ?? null };
  };

/** Changes only the given numbers. */
export function writeNote(name: string, { value, heartbeat }: Note, kafka: Kafka): Promise<void> {
  const set = {
    ...(value === undefined ? {} : { [VALUE_QUOTA]: value }),
    ...(heartbeat === undefined ? {} : { [HEARTBEAT_QUOTA]: heartbeat }),
  };
  return changeQuota({ entity: { clientId: NOTE_PREFIX + name }, set }, kafka);
}

export const removeNote = (name: string, kafka: Kafka): Promise<void> =>
  changeQuota({ entity: { clientId: NOTE_PREFIX + name }, remove: [VALUE_QUOTA, HEARTBEAT_QUOTA] }, kafka);
