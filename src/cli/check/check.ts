/**
 * `blumfeld check`: runs tests like `blumfeld run --worst-case`, on brokers that imitate a
 * production cluster but do not enforce its rights. The profile, a file given with `--like`,
 * describes that cluster. After the tests, the command compares the topics and rights that they
 * have used with the profile.
 */
import { basename, join } from 'node:path';
import { createNameLookup, type NameMapping } from '../../basics/name-mapping.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { toTestNamesPath } from '../../broker/like/checked-profile.ts';
import { loadProfile, withoutInitialRebalanceDelays } from '../../broker/like/imitation.ts';
import { splitCommaList } from '../../config/list.ts';
import type { Harm } from '../../lab/harm/harm.ts';
import {
  type DelaySelection,
  formatDelaySelection,
  parseDelaySelection,
} from '../../lab/worst-case/selection.ts';
import { CHECKED_PROFILE_FOLDER, isProfilePath } from '../../library/like-option.ts';
import { formatProfile } from '../../profile/profile-text.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { defineCommand } from '../framework/command.ts';
import { booleanFlag, type FlagValues, repeatableFlag, valueFlag } from '../framework/flags.ts';
import { addProjectForTests } from '../project/for-tests.ts';
import {
  type EndedRun,
  finishSummaries,
  printContainerFailures,
  printWarnings,
} from '../run/ending.ts';
import { RUN_FLAGS, splitAtCommand } from '../run/options.ts';
import { writeReportFile } from '../run/report-file.ts';
import { formatFullReport, formatJsonReport, listScreenLines } from '../run/report-text.ts';
import { buildRunReport, type RunReport } from '../run/report.ts';
import { runCommandWithKafka } from '../run/run.ts';
import { createRunDirectories, type RunDirectories } from '../run/summaries.ts';
import { EXIT_CODE_BY_RESULT } from './conclusion.ts';
import { describeProduction, type Production } from './production.ts';
import { isRefusedRecord, listRefusedRecords } from './refusals.ts';
import { parseTestName, resolveTestNames } from './test-names.ts';
import { collectUsage } from './usage.ts';
import { formatVerdict } from './verdict-text.ts';
import { buildVerdict, type Verdict } from './verdict.ts';

/**
 * The default for `--worst-case`: all delays except those of a coordinator's first use. In
 * production, the coordinators have long been running.
 */
const DEFAULT_DELAYS = '-coordinators';

const CHECK_FLAGS = {
  'test-only': repeatableFlag(
    'PATTERN',
    'topics and groups that [only the tests use](check.md#what-belongs-to-the-tests), separated by commas; `*` stands for any text, `orders:WRITE` for one right, and `group:reader-*` only for groups',
    { parse: (text) => splitCommaList(text) },
  ),
  'test-name': repeatableFlag(
    'TEST=PRODUCTION',
    "which topic, group or transactional id of production [a name in the tests](check.md#the-tests-own-names) stands for, as in `test-sink=reports`, `'weather-*=weather'` or `'test-*=*'`",
    { parse: parseTestName },
  ),
  principal: valueFlag(
    'NAME',
    "the application's principal in the ACLs of the profile, such as `User:billing`",
    {
      parse: parsePrincipal,
      defaultDescription: 'the login of each client',
    },
  ),
  ...RUN_FLAGS,
};

export const CHECK_COMMAND = defineCommand({
  usage: '[options] -- COMMAND',
  description:
    'runs tests with the delays of a real cluster, and then lists the topics and rights that they used and the cluster of `--like` lacks',
  note: 'The exit code is 0 if the tests passed and nothing is lacking, 1 if they failed or something is, and 2 if there is no verdict, for example because no client came.',
  flags: CHECK_FLAGS,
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
  async run(typedArgs, name) {
    const args = await addProjectForTests('check', CHECK_FLAGS, typedArgs);
    const { values } = args;
    const like = (values.like ?? process.env['BLUMFELD_LIKE']) || undefined;
    const production = await loadProduction(like, values);
    const testOnlyPatterns = values['test-only'].flat();
    const testNames = resolveTestNames(values['test-name'], production?.profile, testOnlyPatterns);

    const directories = createRunDirectories(process.env['BLUMFELD_REPORT_DIR'], true);
    const givenDelays = values['worst-case'] ?? parseDelaysVariable();
    const delays = givenDelays ?? parseDelaySelection(DEFAULT_DELAYS);
    const runValues = {
      ...values,
      like:
        like && production
          ? writeCheckedProfile(like, production, testNames.mappings, directories, isOn(delays))
          : values.like,
      'worst-case': delays,
    };

    // Unless the user has asked for the rebalance delay, the brokers that replace the tests' Kafka
    // containers keep the initial rebalance delay of those containers, because the timeouts of the
    // tests are sized for it.
    const hasGivenRebalanceDelay = isOn(givenDelays) && givenDelays?.delays.has('rebalance');
    const endedRun = await runCommandWithKafka({ ...args, values: runValues }, name, directories, {
      keepsRebalanceDelayOfContainers: !hasGivenRebalanceDelay,
    });
    if (!endedRun.hasCommandStarted) return EXIT_CODE_BY_RESULT.unchecked;

    await finishSummaries(directories);
    const { broker } = endedRun.options;
    const verdict = buildVerdict({
      exitCode: endedRun.exitCode,
      usage: collectUsage(directories, broker.like),
      production,
      release: production === undefined ? like : production.profile.release,
      hasWorstCase: broker.worstCase !== undefined,
      containerDelays: endedRun.containerDelays ?? [],
      refusedRecords: listRefusedRecords(directories),
      testOnlyPatterns,
      testNames,
    });

    printVerdict(verdict, endedRun);
    return EXIT_CODE_BY_RESULT[verdict.result];
  },
});

function parseDelaysVariable(): DelaySelection | undefined {
  const text = process.env['BLUMFELD_WORST_CASE']?.trim();
  return text ? parseDelaySelection(text, 'BLUMFELD_WORST_CASE') : undefined;
}

const isOn = (delays: DelaySelection | undefined): boolean =>
  delays !== undefined && formatDelaySelection(delays) !== '0';

function parsePrincipal(text: string): string {
  const principal = text.trim();
  if (principal === '') throw new Error('--principal is empty; write a name such as User:billing');
  return principal.includes(':') ? principal : `User:${principal}`;
}

async function loadProduction(like: string | undefined, values: FlagValues<typeof CHECK_FLAGS>) {
  if (isProfilePath(like)) {
    const { profile } = await loadProfile(like, { keepsInitialRebalanceDelay: true });
    return describeProduction(profile, values.principal);
  }

  const hasNames = values['test-only'].length > 0 || values['test-name'].length > 0;
  if (values.principal === undefined && !hasNames) return undefined;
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
  hasDelays: boolean,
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
  const isChanged = topics.size < profile.topics.size || settings.size < profile.settings.size;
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
  const harmLines = isFull
    ? []
    : listScreenLines(selectHarms(report, exitCode), verdictLines, 'check');
  process.stderr.write(`${formatVerdict(verdict, harmLines, { isFull })}\n`);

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
