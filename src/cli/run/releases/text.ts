/** The section of a run's report that says which releases of Apache Kafka refuse its clients. */
import { escapeControlCharacters } from '../../../basics/control-characters.ts';
import { formatCountWithNoun } from '../../../basics/plural.ts';
import { RELEASE } from '../../../wire/generated/release.ts';
import { formatVersion, type ReleaseJudgement } from './findings.ts';

const TITLE = 'What releases of Apache Kafka refuse:';

/** Returns no lines if there is nothing to warn of. */
export function formatReleaseFindings(judgement: ReleaseJudgement, maxFindings: number): string[] {
  const { findings, hasEarlyRefusal } = judgement;
  if (findings.length === 0) return [];

  const lines = findings
    .slice(0, maxFindings)
    .flatMap(({ evidence, verdict }) => [`${evidence}.`, `  ${verdict}.`]);

  const omittedCount = findings.length - maxFindings;
  if (omittedCount > 0) {
    lines.push(`--report prints ${formatCountWithNoun(omittedCount, 'further finding')}.`);
  }
  if (findings.some(({ kind }) => kind === 'old-version')) {
    lines.push(
      "For newer versions, update the client's library, or raise its fixed protocol version.",
    );
  }
  if (hasEarlyRefusal) {
    lines.push(
      'A refusal hides what the client would have sent next. A run with your present release in --like shows all.',
    );
  }
  return [TITLE, ...lines.map((line) => `  ${escapeControlCharacters(line)}`)];
}

export function formatReleaseSection(judgement: ReleaseJudgement): string[] {
  const { findings, hasClients, undecidedVersions } = judgement;
  if (!hasClients) return [];

  const undecidedTexts = [...new Set(undecidedVersions.map(formatVersion))];
  const undecidedLines =
    undecidedTexts.length === 0
      ? []
      : [
          `Later releases refuse ${undecidedTexts.join(', ')}, but the imitated one has offered nothing newer. To see what the clients choose, run them with a later release in --like.`,
        ];
  if (findings.length + undecidedLines.length > 0) {
    return [...formatReleaseFindings(judgement, Infinity), ...undecidedLines];
  }
  return [`The run shows nothing that a later release of Apache Kafka refuses, up to ${RELEASE}.`];
}
