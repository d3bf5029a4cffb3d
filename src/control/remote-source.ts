/** The brokers of other processes as a source. Requests go through their control interfaces, past faults, ACLs and quotas. */
import { type SendRequest, type Kafka, capApiVersion } from '../client/kafka.ts';
import { createRequestSender } from '../lab/own-broker.ts';
import { createMultiBrokerClient, type SingleBrokerClient, createUnavailableError } from '../lab/sources/brokers-kafka.ts';
import { createRemoteClusterSource } from '../lab/sources/kafka-source.ts';
import type { InspectionSource } from '../lab/sources/source.ts';
import { Refusal } from '../wire/refusal.ts';
import type { Clock } from '../world/clock.ts';
import { type Actor, reported } from './acting.ts';
import { failureOf } from './failure.ts';
import type { Checked } from './operation.ts';
import { LATEST_RESET, type LatestReset, OWN_REQUEST } from './operations/nodes.ts';

const POLL_MS = 50;

export function sourceElsewhere(
  actors: readonly Actor[],
  input: Checked,
  world: Pick<Kafka, 'clock' | 'random'>,
): InspectionSource {
  const { clock: machine, random } = world;
  // Tests move the clocks of the brokers, which determine the age of a transaction.
  let aheadMs = 0;
  const clock: Clock = {
    now: () => machine.now() + aheadMs,
    monotonic: () => machine.monotonic(),
    after: (delayMs, run) => machine.after(delayMs, run),
    endOfTurn: (run) => machine.endOfTurn(run),
    steady: machine.steady,
  };
  const askOf = (actor: Actor, groupId?: string): SendRequest =>
    createRequestSender(capApiVersion, async (request) => {
      const body = { request: request.toString('base64'), groupId };
      const { response, nowMs } = (await actor.act(OWN_REQUEST, { ...input, parameters: {}, body }).catch((error: unknown) => {
        const { code, message } = failureOf(error);
        if (code === 'missing') throw new Refusal(code, message);
        throw code === 'unavailable' ? createUnavailableError(`broker ${actor.id}`, message) : error;
      })) as { readonly response: string; readonly nowMs: number };
      aheadMs = nowMs - machine.now();
      return Buffer.from(response, 'base64');
    });
  const brokers = new Map<number, SingleBrokerClient>();
  for (const actor of actors)
    brokers.set(actor.id, {
      sendToAnyBroker: askOf(actor),
      sendToCoordinator: (groupId, name, request) => askOf(actor, groupId)(name, request),
    });
  const kafka = createMultiBrokerClient(() => brokers, { clock, random });
  const source = createRemoteClusterSource(kafka, { pollIntervalMs: POLL_MS, signal: input.signal });
  const topicWithResets: InspectionSource['getTopic'] = async (name, indexes) => {
    const before = await resetOf(name, actors, input);
    const topic = await source.getTopic(name, indexes);
    const after = await resetOf(name, actors, input);
    const isBeingReplaced = before.isBeingReplaced || after.isBeingReplaced || before.resetNumber !== after.resetNumber;
    return topic && { ...topic, ...after, isBeingReplaced };
  };
  return { ...source, getTopicWithResetInfo: topicWithResets };
}

/** Processes share no counter of resets, but a replaced topic starts above all earlier leader epochs. */
async function resetOf(topic: string, actors: readonly Actor[], input: Checked) {
  const asked = { ...input, parameters: {}, body: { topic } };
  const acted = await Promise.all(actors.map((actor) => reported(actor, LATEST_RESET, asked)));
  const resets = acted.flatMap(({ answer }) => (answer as LatestReset | undefined) ?? []);
  const replicas = resets.flatMap((one) => one.replicas);
  return {
    isBeingReplaced: resets.some(({ isUnderWay }) => isUnderWay),
    resetNumber: replicas.reduce((most, { leaderEpoch }) => Math.max(most, leaderEpoch + 1), 0),
    getEndOffsetAtReset: (index: number) => replicas.find((one) => one.index === index)?.endOffset,
  };
}
