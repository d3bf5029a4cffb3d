/**
 * `blumfeld check`: runs tests like `blumfeld run --worst-case`, on brokers that imitate a
 * production cluster but do not enforce its rights. The profile, a file given with `--like`,
 * describes that cluster. After the tests, the command compares the topics and rights that they
 * have used with the profile.
 */
import { basename, join } from 'node:path';
import { parseOlderRelease } from '../../api/older/release.ts';
import { createNameLookup, type NameMapping } from '../../basics/name-mapping.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { toTestNamesPath } from '../../broker/like/checked-profile.ts';
import { loadProfile, withoutInitialRebalanceDelays } from '../../broker/like/imitation.ts';
import { splitCommaList } from '../../config/list.ts';
import type { Harm } from '../../lab/harm/harm.ts';
import { resolveWorstCase, toSettingsSources } from '../../library/description/broker-sources.ts';
import { findOrigin, type OptionValues } from '../../library/description/description.ts';
import { CHECKED_PROFILE_FOLDER, isProfilePath } from '../../library/like-option.ts';
import type { Profile } from '../../profile/profile.ts';
import { formatProfile } from '../../profile/profile-text.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { defineCommand } from '../framework/command.ts';
import { createOptionFlags, describeCommand } from '../start/described-command.ts';
import {
  type EndedRun,
  finishSummaries,
  printContainerFailures,
  printWarnings,
} from '../run/ending.ts';
import { splitAtCommand } from '../run/options.ts';
import { judgeReleases } from '../run/releases/findings.ts';
import { formatReleaseFindings } from '../run/releases/text.ts';
import { writeReportFile } from '../run/report-file.ts';
import { formatFullReport, formatJsonReport, listScreenLines } from '../run/report-text.ts';
import { buildRunReport, type RunReport } from '../run/report.ts';
import { runCommandWithKafka } from '../run/run.ts';
import { createRunDirectories, type RunDirectories } from '../run/summaries.ts';
import { EXIT_CODE_BY_RESULT } from './conclusion.ts';
import { moveToRelease, separateTargetRelease, withRepeatableLike } from './other-release.ts';
import { describeProduction, type Production } from './production.ts';
import { isRefusedRecord, listMalformedRequests, listRefusedRecords } from './refusals.ts';
import { parseTestName, resolveTestNames } from './test-names.ts';
import { collectUsage } from './usage.ts';
import { formatVerdict } from './verdict-text.ts';
import { buildVerdict, type Verdict } from './verdict.ts';

const MAX_RELEASE_FINDINGS = 4;

export const CHECK_COMMAND = defineCommand({
  usage: '[options] -- COMMAND',
  description:
    'runs tests with the delays of a real cluster, and then lists the topics and rights that they used and the cluster of `--like` lacks',
  note: 'The exit code is 0 if the tests passed and nothing is lacking, 1 if they failed or something is, and 2 if there is no verdict, for example because no client came.',
  flags: withRepeatableLike(createOptionFlags('check')),
  commonFlags: [
    'like',
    'test-only',
    'test-name',
    'principal',
    'testcontainers',
    'port',
    'env',
    'report',
  ],
  splitArgs: splitAtCommand,
  describeError: (error) => ({
    line: `blumfeld: ${getErrorMessage(error)}`,
    exitCode: EXIT_CODE_BY_RESULT.unchecked,
  }),
  async run(args, name) {
    const { givenFlags, targetRelease } = separateTargetRelease(args.givenFlags);
    const description = await describeCommand('check', { ...args, givenFlags });
    const { values } = description;
    const { like } = values;
    const savedProfile = await loadSavedProfile(values);
    const { ofProject, overrides } = toSettingsSources(description);
    const overriddenNames = new Set(
      [...ofProject, overrides].flatMap((source) => [...source.values.keys()]),
    );
    const moved =
      savedProfile && targetRelease && moveToRelease(savedProfile, targetRelease, overriddenNames);
    const profile = moved?.profile ?? savedProfile;
    const production = profile && describeProduction(profile, values.principal);
    const testOnlyPatterns = values.testOnly.flatMap((text) => splitCommaList(text));
    const testNames = resolveTestNames(
      values.testName.map(parseTestName),
      profile,
      testOnlyPatterns,
    );

    const directories = createRunDirectories(process.env['BLUMFELD_REPORT_DIR'], true);
    const hasDelays = resolveWorstCase(values) !== undefined;
    const checkedLike =
      like && production
        ? writeCheckedProfile(like, production, testNames.mappings, directories, {
            hasDelays,
            isMoved: moved !== undefined,
          })
        : like;
    const checked = { ...description, values: { ...values, like: checkedLike } };

    // Unless the user has asked for the rebalance delay, the brokers that replace the tests' Kafka
    // containers keep the initial rebalance delay of those containers, because the timeouts of the
    // tests are sized for it.
    const hasGivenRebalanceDelay =
      hasDelays &&
      findOrigin(description, 'worstCase') !== undefined &&
      values.worstCase?.delays.has('rebalance');
    const endedRun = await runCommandWithKafka(checked, args.positionals, name, directories, {
      keepsRebalanceDelayOfContainers: !hasGivenRebalanceDelay,
    });
    if (!endedRun.hasCommandStarted) return EXIT_CODE_BY_RESULT.unchecked;

    await finishSummaries(directories);
    const { broker } = endedRun.options;
    const release = profile === undefined ? like : profile.release;
    const verdict = buildVerdict({
      exitCode: endedRun.exitCode,
      usage: collectUsage(directories, broker.like),
      production,
      release: release && parseOlderRelease(release).name,
      formerRelease: moved && savedProfile.release,
      releaseNotes: moved?.notes ?? [],
      hasWorstCase: broker.worstCase !== undefined,
      containerDelays: endedRun.containerDelays ?? [],
      refusedRecords: listRefusedRecords(directories),
      malformedRequests: listMalformedRequests(directories, broker.like),
      testOnlyPatterns,
      testNames,
    });

    printVerdict(verdict, endedRun);
    return EXIT_CODE_BY_RESULT[verdict.result];
  },
});

async function loadSavedProfile(values: OptionValues): Promise<Profile | undefined> {
  const { like, principal, testOnly, testName } = values;
  if (isProfilePath(like)) {
    return (await loadProfile(like, { keepsInitialRebalanceDelay: true })).profile;
  }

  const hasNames = testOnly.length > 0 || testName.length > 0;
  if (principal === undefined && !hasNames) return undefined;
  throw new Error(
    '--principal, --test-name and --test-only need a profile; name its file with --like',
  );
}

/**
 * Writes the copy of the profile that the brokers of this run use, and returns its path. Brokers
 * that the tests start themselves get that path in BLUMFELD_LIKE. One that is given the original
 * profile still enforces its rights.
 */
function writeCheckedProfile(
  path: string,
  { profile, visibleTopics }: Production,
  testNames: readonly NameMapping[],
  { runBrokers }: RunDirectories,
  { hasDelays, isMoved }: { readonly hasDelays: boolean; readonly isMoved: boolean },
): string {
  const files = new NodeFiles();
  const folder = join(runBrokers.path, CHECKED_PROFILE_FOLDER);
  const copyPath = join(folder, basename(path));
  files.makeDirectory(folder);
  if (testNames.length > 0) files.writeFile(toTestNamesPath(copyPath), JSON.stringify(testNames));

  // Leave out each topic of production whose name `--test-name` maps to another topic. The tests'
  // topic of that name is unrelated to it.
  const findProductionName = createNameLookup(testNames);
  const topics = new Map(
    [...visibleTopics].filter(([name]) => (findProductionName(name)?.name ?? name) === name),
  );

  // Without the delays, drop the profile's initial rebalance delays too, so that the run shows
  // whether delays made the tests fail.
  const settings = hasDelays ? profile.settings : withoutInitialRebalanceDelays(profile.settings);

  // Copy the file byte for byte if nothing has changed, so that line numbers in errors match the
  // original.
  const isChanged =
    isMoved || topics.size < profile.topics.size || settings.size < profile.settings.size;
  files.writeFile(
    copyPath,
    isChanged ? formatProfile({ ...profile, topics, settings }) : files.readFile(path),
  );
  return copyPath;
}

function printVerdict(verdict: Verdict, endedRun: EndedRun): void {
  const { exitCode, directories, reportFile } = endedRun;
  const report = buildRunReport(directories, endedRun.options);
  const isFull = reportFile !== undefined;
  if (isFull) process.stderr.write(`${formatFullReport(report, exitCode)}\n\n`);

  const verdictLines = formatVerdict(verdict, [], { isFull: false }).split('\n');
  const releaseLines = formatReleaseFindings(
    judgeReleases(report.releaseUse),
    MAX_RELEASE_FINDINGS,
  );
  const harmLines = listScreenLines(
    selectHarms(report, exitCode),
    [...verdictLines, ...releaseLines],
    'check',
  );
  const reportLines = isFull ? [] : [...releaseLines, ...harmLines];
  process.stderr.write(`${formatVerdict(verdict, reportLines, { isFull })}\n`);

  const warnings = printWarnings(endedRun);
  printContainerFailures(endedRun);
  if (reportFile) {
    writeReportFile(reportFile, formatJsonReport(report, exitCode, warnings, { verdict }));
  }
}

function isRefusal(harm: Harm): boolean {
  const { kind, error, delays, isCertain } = harm;
  if (kind === 'refusal' || isRefusedRecord(harm)) return true;
  return kind === 'lost-write' && isCertain && error !== undefined && delays.length === 0;
}

/**
 * If the tests have passed, drops all client problems (`harms`) from the report except refused
 * requests and records. Tests may pass although a limit of production has refused a record.
 */
const selectHarms = (report: RunReport, exitCode: number): RunReport =>
  exitCode === 0 ? { ...report, harms: report.harms.filter(isRefusal) } : report;
