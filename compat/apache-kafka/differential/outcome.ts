/** Runs a written case against one broker, and compares its outcome with that of the other. */
import { type Address, NoAnswer } from '../../../test/support/plain-client.ts';
import { reasonToDiffer } from '../accepted.ts';
import { failsAlone } from '../failures.ts';
import type { Case } from './case.ts';
import { differences, maskedAnswer } from './compare.ts';
import { Conversation, type Run } from './conversation.ts';
import type { Plain } from './plain.ts';

export interface Outcome {
  /** The comparable responses. If the case has thrown an error, it is the last entry. */
  readonly answers: { readonly api: string; readonly answer: Plain }[];
  readonly quietErrors: ReadonlySet<string>;
}

const BROKEN = 'the conversation';

export async function runCase(to: Address, run: Run, one: Case, version: number, label: string): Promise<Outcome> {
  const x = new Conversation(to, run, one.api, version, label);
  try {
    await one.run(x);
  } catch (error) {
    if (!(error instanceof NoAnswer)) x.note(BROKEN, String(error));
  } finally {
    x.close();
  }

  const answers = x.transcript.map(({ api, answer }) => ({ api, answer: maskedAnswer(api, answer, x.name('')) }));
  return { answers, quietErrors: x.quietErrors };
}

/** Returns a line for each reason why a case fails. */
export function faultsOfCase(one: Case, kafka: Outcome, blumfeld: Outcome): string[] {
  // A case must not pass because both brokers fail in the same way, or because there was no response at all.
  const isBroken = kafka.answers.length === 0 || kafka.answers.some(({ api }) => api === BROKEN);
  const broken = isBroken ? [`the conversation itself broke: ${JSON.stringify(kafka.answers)}`] : [];

  const hidden = [...blumfeld.quietErrors]
    .filter((error) => !kafka.quietErrors.has(error))
    .map((error) => `only Blumfeld fails at a preparing request, ${error}`);

  const hasFailed = blumfeld.answers.some(({ answer }, index) => failsAlone(kafka.answers[index]?.answer ?? null, answer));
  const mayDiffer = !hasFailed && reasonToDiffer(one.api, one.name) !== undefined;
  return [...broken, ...hidden, ...(mayDiffer ? [] : differences(kafka.answers, blumfeld.answers))];
}
