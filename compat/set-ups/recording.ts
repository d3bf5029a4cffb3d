/** The committed answers of Apache Kafka. A digest ties them to the set-up and its questions. */
import { formatTitle, readSection, writeSection } from '../recording.ts';
import { listClients, listSettingNames } from './questions.ts';
import type { Outcome, SetUp } from './set-up.ts';

export const RECORDING_FILE = 'compat/set-ups/answers.txt';

const HEADER = 'The answers of Apache Kafka, which UPDATE=1 writes. A client that is not listed was refused.';
const MAX_REASON_LENGTH = 240;

function titleOf(setUp: SetUp): string {
  const { name, image, release, variables, files, script, listeners, asksForPrincipal } = setUp;
  const questions = [listClients(setUp).map(({ question }) => question), listSettingNames(setUp), asksForPrincipal];
  return formatTitle(name, [image, release, variables, files, script, listeners, questions]);
}

/** Undefined if the set-up is new, or has changed since it was recorded. */
export function readRecording(setUp: SetUp): Outcome | undefined {
  const section = readSection(RECORDING_FILE, titleOf(setUp));
  return section && { answers: section.answers, messages: section.comment };
}

/** Also drops the answers for set-ups that no longer exist. */
export function writeRecording(setUp: SetUp, { answers, messages }: Outcome, allSetUps: readonly SetUp[]): void {
  const section = { title: titleOf(setUp), answers, comment: messages.slice(0, MAX_REASON_LENGTH).trim() };
  writeSection(RECORDING_FILE, HEADER, section, allSetUps.map(titleOf));
}
