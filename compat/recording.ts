/** A committed file with answers of Apache Kafka. It has a section for each case, and a digest ties the section to the input. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

/** The answers of a broker by question. */
type Answers = ReadonlyMap<string, string>;

export interface Section {
  readonly title: string;
  readonly answers: Answers;
  /** One line for the reader, which is not compared. */
  readonly comment: string;
}

export interface Difference {
  readonly question: string;
  readonly expected: string | undefined;
  readonly actual: string | undefined;
}

const SEPARATOR = ' -> ';
const COMMENT_PREFIX = '# ';

export const formatTitle = (name: string, input: unknown): string =>
  `[${name}] ${createHash('sha256').update(JSON.stringify(input)).digest('hex').slice(0, 12)}`;

function readSections(file: string): string[][] {
  const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
  return text.split('\n\n').map((section) => section.trim().split('\n'));
}

/** Undefined if the case is new, or its input has changed since it was recorded. */
export function readSection(file: string, title: string): Section | undefined {
  const [, ...lines] = readSections(file).find((section) => section[0] === title) ?? [];
  if (lines.length === 0) return undefined;

  const comment = lines.find((line) => line.startsWith(COMMENT_PREFIX));
  const answers = lines.filter((line) => line !== comment).map((line) => line.split(SEPARATOR));
  return {
    title,
    answers: new Map(answers.map(([question = '', ...answer]) => [question, answer.join(SEPARATOR)])),
    comment: comment?.slice(COMMENT_PREFIX.length) ?? '',
  };
}

/** Also drops the sections that `allTitles` does not list. */
export function writeSection(file: string, header: string, section: Section, allTitles: readonly string[]): void {
  const comment = section.comment === '' ? [] : [COMMENT_PREFIX + section.comment];
  const ownLines = [section.title, ...[...section.answers].map((entry) => entry.join(SEPARATOR)), ...comment];

  const candidates = [ownLines, ...readSections(file)];
  const sections = allTitles.flatMap((title) => candidates.find((lines) => lines[0] === title)?.join('\n') ?? []);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `${[COMMENT_PREFIX + header, ...sections].join('\n\n')}\n`);
}

export const compareAnswers = (expected: Answers, actual: Answers): Difference[] =>
  [...new Set([...expected.keys(), ...actual.keys()])]
    .filter((question) => expected.get(question) !== actual.get(question))
    .map((question) => ({ question, expected: expected.get(question), actual: actual.get(question) }));

export const formatDifference = ({ question, expected, actual }: Difference, actualName: string): string =>
  `${question}: Apache Kafka ${expected ?? '-'} | ${actualName} ${actual ?? '-'}`;

/** Returns a fault for each declaration whose `question` is part of no difference. */
export const listOutdated = (
  declarations: readonly { readonly question: string }[],
  differences: readonly Difference[],
): string[] =>
  declarations
    .filter((declared) => !differences.some(({ question }) => question.includes(declared.question)))
    .map(({ question }) => `the declared difference "${question}" does not show; remove it`);
