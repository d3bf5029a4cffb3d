/**
 * The reporter of `make test`. Prints progress, the slowest files, Mocha's totals, and the failures with the seed and the output
 * of their files. With the option `durations=PATH`, it writes the duration of every file there.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import Mocha from 'mocha';
import { type FileReport, FOLDER_VARIABLE, readReport } from './file-report.ts';
import { reasonIn } from './skips.ts';

interface Options extends Mocha.MochaOptions {
  readonly files: readonly string[];
  readonly reporterOption?: { readonly durations?: string };
}

const SLOWEST_FILES = 5;
/** A log cannot overwrite a line, so it gets progress only this often. */
const LOG_INTERVAL_MS = 20_000;
const CLEAR_LINE = process.stdout.isTTY ? '\r\u001B[K' : '';

const print = (line: string): void => void process.stdout.write(`${CLEAR_LINE}${line}\n`);
const seconds = (ms: number): string => (ms / 1000).toFixed(1).padStart(7);

function tableOf(reports: readonly FileReport[]): string {
  const rows = reports.map(({ elapsedMs, cpuMs, file }) => `${seconds(elapsedMs)} ${seconds(cpuMs)}  ${file}`);
  return ['seconds     CPU  file', ...rows].join('\n');
}

function printDurations(reports: readonly FileReport[], path: string): void {
  const slowestFirst = reports.toSorted((a, b) => b.elapsedMs - a.elapsedMs);
  const cpuMs = reports.reduce((sum, report) => sum + report.cpuMs, 0);
  writeFileSync(path, `${tableOf(slowestFirst)}\n`);
  print(`\n${tableOf(slowestFirst.slice(0, SLOWEST_FILES))}`);
  print(`${reports.length} files used ${Math.round(cpuMs / 1000)} s of CPU. ${path} lists them all.`);
}

function printFailedFile({ file, seed, output }: FileReport): void {
  print(`${file} failed. Its random tests used SEED=${seed}, unless the failure names another seed.`);
  if (process.env['ORDER'] === 'random') print(`ORDER=random SEED=${seed} repeats the order of its tests.`);
  if (output !== '') print(`It printed:\n${output.trimEnd().replaceAll(/^/gm, '  | ')}`);
}

export default class Reporter extends Mocha.reporters.Base {
  constructor(runner: Mocha.Runner, options: Options) {
    super(runner, options);
    const folder = mkdtempSync(join(tmpdir(), 'blumfeld-reports-'));
    process.env[FOLDER_VARIABLE] = folder;
    process.once('exit', () => rmSync(folder, { recursive: true, force: true }));

    const failedFiles = new Set<string>();
    let finishedFiles = 0;
    const progress = (): string =>
      `${Math.round(process.uptime())} s: ${finishedFiles} of ${options.files.length} files, ` +
      `${this.stats.passes} tests passed, ${this.stats.failures} failed`;
    const timer = process.stdout.isTTY
      ? setInterval(() => process.stdout.write(CLEAR_LINE + progress()), 250)
      : setInterval(() => print(progress()), LOG_INTERVAL_MS);
    timer.unref();

    runner.on('suite end', (suite) => {
      if (suite.root) finishedFiles++;
    });
    const skips = new Set<string>();
    runner.on('pending', (test) => {
      const reason = reasonIn(test.fullTitle());
      if (reason !== undefined) skips.add(`skipped in ${relative('.', test.file ?? '')}, ${reason}`);
    });
    runner.on('fail', (test, error: Error) => {
      const file = test.file === undefined ? 'a hook' : relative('.', test.file);
      failedFiles.add(file);
      // The summary has the details, but a run that is interrupted never gets there.
      print(`failed in ${file}: ${test.fullTitle()}\n  ${error.message.split('\n', 1)[0]?.slice(0, 200)}`);
    });
    runner.once('end', () => {
      clearInterval(timer);
      process.stdout.write(CLEAR_LINE);
      const reports = options.files.flatMap((file) => readReport(folder, file) ?? []);
      const path = options.reporterOption?.durations;
      if (path !== undefined && reports.length > 0) printDurations(reports, path);
      for (const line of skips) print(line);
      this.epilogue();
      for (const report of reports) if (failedFiles.has(report.file)) printFailedFile(report);
    });
  }
}
