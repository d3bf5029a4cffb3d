/** Compares the answers of the brokers, and applies the rules for declared differences. */
import { compareAnswers, type Difference, formatDifference, listOutdated } from '../recording.ts';
import { listClients, WRONG_PASSWORD } from './questions.ts';
import { type Answers, type Mode, type Outcome, type SetUp, START } from './set-up.ts';

const ADMISSION_WARNING = 'Apache Kafka would not admit';

export function listDifferences(expected: Answers, actual: Answers): Difference[] {
  // If only one broker starts, the other has no further answers. A wrong password must fail even then.
  const isComparable = (question: string): boolean =>
    expected.get(START) === actual.get(START) || question === START || question.endsWith(WRONG_PASSWORD);

  // Only an admitted client learns the address and the certificate of a listener, and its admission is compared anyway.
  const isUnknown = (question: string): boolean =>
    /^(?:address|certificate) of /.test(question) && !(expected.has(question) && actual.has(question));

  return compareAnswers(expected, actual).filter(({ question }) => isComparable(question) && !isUnknown(question));
}

/** Returns one line for each fault. */
export function judge(setUp: SetUp, mode: Mode, kafka: Outcome, blumfeld: Outcome): string[] {
  const differences = listDifferences(kafka.answers, blumfeld.answers);
  const declarations = (setUp.differences ?? []).filter((declared) => (declared.mode ?? mode) === mode);
  const clientQuestions = new Set(listClients(setUp).map(({ question }) => question));

  const faults = differences.flatMap((difference) => {
    const { question, actual } = difference;
    const text =
      formatDifference(difference, 'Blumfeld') + (question === START ? ` (${kafka.messages || blumfeld.messages})` : '');
    const admitsMore = clientQuestions.has(question) && actual !== undefined && !grantsLess(difference);
    const isDeclared = declarations.some((declared) => question.includes(declared.question));

    if (!isDeclared) return [admitsMore ? `ADMITS ${text}` : text];
    if (!admitsMore) return [];
    if (mode !== 'image') return [`ADMITS ${text} (only Blumfeld's image may admit more clients)`];
    return blumfeld.messages.includes(ADMISSION_WARNING) ? [] : [`ADMITS ${text} (no warning says "${ADMISSION_WARNING}")`];
  });

  const missingTexts = (setUp.mentions ?? []).filter((text) => !blumfeld.messages.includes(text));
  return [
    ...faults,
    ...listOutdated(declarations, differences),
    ...missingTexts.map((text) => `the start does not mention ${text}; it says: ${blumfeld.messages.trim() || 'nothing'}`),
  ];
}

const grantsLess = ({ expected, actual }: Difference): boolean =>
  expected !== undefined && actual?.startsWith('may not') === true;
