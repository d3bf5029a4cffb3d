/**
 * `blumfeld prove`: runs an application again and again, each time with one event, a kind of fault
 * that production brings sooner or later. Reports which records were lost, duplicated, wrong or out
 * of order.
 */
import { dirname } from 'node:path';
import {
  escapeJsonControlCharacters,
  escapeMultilineText,
} from '../../basics/control-characters.ts';
import { Broker } from '../../library/broker.ts';
import { isAcceptedFailure } from '../../prove/judging/accepted.ts';
import { formatJunitReport } from '../../prove/reporting/junit.ts';
import { recordBaseline } from '../../prove/comparing/baseline.ts';
import {
  type EventOutcome,
  type ReportingProofSetup,
  runAndJudgeFaultScenario,
} from '../../prove/proof.ts';
import type { ProofEvent } from '../../prove/events/events.ts';
import {
  PROVE_EXIT_CODES,
  getProofExitCode,
  formatConfirmedFailure,
  formatOutcomeJson,
  formatProgressLine,
  formatProofReport,
  padEventName,
} from '../../prove/reporting/report.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { defineCommand } from '../framework/command.ts';
import { describeCommand } from '../start/described-command.ts';
import { splitAtCommand } from '../run/options.ts';
import { ProgressReporter } from './progress.ts';
import { createProofSetup } from './setup.ts';
import { ALL_EVENTS, PROVE_FLAGS, parseProveOptions, type ProveOptions } from './options.ts';
import { onShutdownSignals } from '../framework/signals.ts';
import { applyProfileForProof } from './profile.ts';
import { hidePasswordsInRecords } from './passwords.ts';

export const PROVE_COMMAND = defineCommand({
  usage: '[options] -- COMMAND',
  description:
    'runs an application again and again, each time with one event of production, and reports what was lost, doubled or wrong',
  flags: PROVE_FLAGS,
  commonFlags: [
    'input',
    'caller',
    'topic',
    'check',
    'between',
    'dependency',
    'promise',
    'only',
    'without',
    'list',
    'outage',
    'keep',
  ],
  splitArgs: splitAtCommand,
  describeError: (error) => ({
    line: `blumfeld: ${getErrorMessage(error)}`,
    exitCode: PROVE_EXIT_CODES.unusable,
  }),
  async run(args) {
    if (args.values.list) {
      const lines = ALL_EVENTS.map(
        ({ name, description }) => `${padEventName(name)}${description}\n`,
      );
      process.stdout.write(lines.join(''));
      return PROVE_EXIT_CODES.survived;
    }

    const description = await describeCommand('prove', args);
    const files = new NodeFiles();
    const parsedOptions = parseProveOptions(args, process.env, files, description);
    const options = {
      ...parsedOptions,
      broker: await applyProfileForProof(parsedOptions.broker, description),
    };

    const abortController = new AbortController();
    // On a second signal or an uncaught exception, exit with the code that means "no verdict". The
    // default, 1, would say that the application has failed.
    onShutdownSignals(
      () => abortController.abort(new Error('interrupted')),
      () => process.exit(PROVE_EXIT_CODES.unusable),
    );
    process.on('uncaughtException', (error) => {
      process.exitCode = PROVE_EXIT_CODES.unusable;
      abortController.abort(
        new Error(`not judged, because prove itself has failed: ${getErrorMessage(error)}`),
      );
    });

    const clock = new NodeClock();
    const progress = new ProgressReporter(clock, (text) => process.stderr.write(text));
    const machineContext = {
      clock,
      files,
      abortController,
      reportProgress: (state: string) => {
        progress.waitStatusText = state;
      },
    };

    try {
      const setup = createProofSetup(options, machineContext, (sources) =>
        Broker.startFrom(sources),
      );
      const reportFailure = (eventName: string, damageText: string): void =>
        progress.printLine(`    ...  ${eventName}: ${damageText}. Further runs have to confirm it`);
      const reportConfirmedFailure = (outcome: EventOutcome): void =>
        progress.printLine(
          formatConfirmedFailure(hidePasswordsInRecords(outcome, options.hidePasswords)),
        );
      return await proveAllEvents(
        options,
        { ...setup, reportFailure, reportConfirmedFailure },
        files,
        progress,
      );
    } finally {
      progress.stopReporting();
    }
  },
});

async function proveAllEvents(
  options: ProveOptions,
  setup: ReportingProofSetup,
  files: NodeFiles,
  progress: ProgressReporter,
): Promise<number> {
  const { json, junitFile, acceptedFailures, command, formatRerunCommand, hidePasswords } = options;
  if (junitFile !== undefined) {
    files.makeDirectory(dirname(junitFile), 'everyone');
    if (files.stat(junitFile)?.directory) {
      throw new Error(`--junit ${junitFile} is a directory; name a file`);
    }
  }

  const startedMs = setup.clock.monotonic();
  progress.beginStep('without an event');
  if (!json) progress.printLine('Two runs without an event');
  const baseline = await recordBaseline(setup, options.isExactlyOnce);

  const outcomes: EventOutcome[] = [];
  const events = baseline.stats.kind === 'tests' ? selectEventsForTests(options) : options.events;
  for (const event of events) {
    progress.beginStep(`${event.name} (${outcomes.length + 1} of ${events.length})`);
    const outcome = hidePasswordsInRecords(
      await runAndJudgeFaultScenario(setup, event, baseline),
      hidePasswords,
    );
    outcomes.push(outcome);

    if (json) {
      const outcomeJson = formatOutcomeJson(outcome, baseline.notes);
      process.stdout.write(`${escapeJsonControlCharacters(outcomeJson)}\n`);
    } else {
      progress.printLine(formatProgressLine(outcome));
    }
  }

  const totalMs = setup.clock.monotonic() - startedMs;
  const isAcceptedOutcome = (outcome: EventOutcome): boolean =>
    isAcceptedFailure(outcome, acceptedFailures);
  const proof = {
    baseline,
    outcomes,
    totalMs,
    seed: setup.seed,
    isKnownFailure: isAcceptedOutcome,
    formatRerunCommand,
  };

  if (!json) process.stdout.write(escapeMultilineText(formatProofReport(proof)));
  if (junitFile !== undefined) {
    files.writeFile(junitFile, formatJunitReport(hidePasswords(command.join(' ')), proof));
  }

  setup.signal.throwIfAborted();
  return getProofExitCode(proof);
}

/**
 * Selects the events for a command that runs tests. Leaves out those that end the process, because
 * tests cannot continue where they were.
 */
function selectEventsForTests({ events, hasExplicitEvents }: ProveOptions): readonly ProofEvent[] {
  const processStoppingEvent = events.find(({ stopSignal }) => stopSignal !== undefined);
  if (hasExplicitEvents && processStoppingEvent !== undefined) {
    throw new Error(
      `--only ${processStoppingEvent.name} needs a producer, or a service with --input TOPIC=FILE; this command runs tests`,
    );
  }
  return events.filter(({ stopSignal }) => stopSignal === undefined);
}
