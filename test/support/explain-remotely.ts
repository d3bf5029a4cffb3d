/** Explains a problem only with Kafka's protocol, and without waiting. */
import type { Broker } from '../../src/library/broker.ts';
import type { Kafka } from '../../src/client/kafka.ts';
import type { Explanation } from '../../src/inspect/explain/cause.ts';
import type { Question } from '../../src/inspect/explain/question.ts';
import { explainViaKafkaProtocol } from '../../src/inspect/explain/with-kafka.ts';

/** `meanwhile` runs instead of the time in which the group is observed. */
export async function explainRemotely(
  broker: Broker,
  question: Question,
  meanwhile?: () => Promise<void>,
  changes: Partial<Kafka> = {},
): Promise<Explanation> {
  const own = (await broker.laboratory).kafka;
  const clock: typeof own.clock = {
    now: () => own.clock.now(),
    monotonic: () => own.clock.monotonic(),
    endOfTurn: (run) => own.clock.endOfTurn(run),
    steady: own.clock.steady,
    after: (_ms, run) => own.clock.after(0, () => void Promise.resolve(meanwhile?.()).then(run)),
  };
  return explainViaKafkaProtocol(question, { ...own, ...changes, clock });
}
