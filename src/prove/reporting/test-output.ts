/** Reads the output of test runners: which test failed, and why. */

/** TAP, Node.js, pytest, unittest, Go, Jest, Vitest, Mocha, Gradle and Maven. */
const FAILED_TEST_PATTERNS = [
  /^\s*not ok \d+ -? ?(.+)$/m,
  /^\s*✖ (.+?)(?: \([\d.]+ms\))?$/m,
  /^FAILED ([^\s(]\S*)/m,
  /^(?:ERROR|FAIL): (\S+) \(/m,
  /^\s*--- FAIL: (\S+)/m,
  /^\s*● (.+)$/m,
  /^\s*FAIL\s+(\S+ > .+)$/m,
  /^\s+\d+\) (.+)$/m,
  /^(\S.* > .+) FAILED$/m,
  /^\[ERROR\]\s+(\S+[.:]\S+)/m,
];

const PASSED_PATTERN = /\b[1-9]\d* (?:passing|passed)\b|^(?:#|ℹ) pass [1-9]|^ok\b|BUILD SUCCESS/im;
const TIMEOUT_PATTERN = /time[d -]?out|deadline exceeded|did not (?:arrive|complete) within/i;
const MAX_EXCERPT_LINES = 12;
/** A line of a stack trace in JavaScript or Java. Long traces would displace the error itself. */
const STACK_FRAME_PATTERN = /^\s+at /;

/** TOPIC_AUTHORIZATION_FAILED by its name, its exception or its message. */
const REFUSED_WRITE_PATTERN =
  /topic[ _]?authorization[ _]?(?:failed|exception|error)|not authorized to access (?:this )?topic/i;

/** An entry of a log has a time of day or a level. Maven reports failed tests after `[ERROR]`. */
const LOG_ENTRY_PATTERN =
  /\d\d:\d\d:\d\d|\blevel"?[:=]|^%\d\||(?<!^\[)\b(?:ERROR|WARN|WARNING|INFO|DEBUG)\b/;

/** Logs do not count: clients log the error even if the application ignores it. */
export const reportsRefusedWrite = (output: string): boolean =>
  output
    .split('\n')
    .some((line) => REFUSED_WRITE_PATTERN.test(line) && !LOG_ENTRY_PATTERN.test(line));

/** Returns the output from the first failed test on. */
function findFirstFailedTest(
  output: string,
): { readonly test: string; readonly text: string } | undefined {
  for (const pattern of FAILED_TEST_PATTERNS) {
    const match = pattern.exec(output);
    if (match !== null) return { test: match[1] as string, text: output.slice(match.index) };
  }
  return undefined;
}

/** Says why the command failed, as far as its output tells. */
export function describeCommandFailure(output: string): string {
  const failure = findFirstFailedTest(output);
  const failureText = TIMEOUT_PATTERN.test(failure?.text ?? output) ? 'ran out of time' : 'failed';
  return failure === undefined
    ? `the command ${failureText}`
    : `the test ${failure.test} ${failureText}`;
}

/** The lines that explain a failure: those of the first failed test, or the last ones. */
export function extractFailureLines(output: string): string[] {
  const failure = findFirstFailedTest(output);
  const lines = (failure?.text ?? output)
    .split('\n')
    .filter((line) => line.trim() !== '' && !STACK_FRAME_PATTERN.test(line));
  return failure === undefined
    ? lines.slice(-MAX_EXCERPT_LINES)
    : lines.slice(0, MAX_EXCERPT_LINES);
}

export const haveTestsPassed = (output: string): boolean =>
  PASSED_PATTERN.test(output) && findFirstFailedTest(output) === undefined;

/** Whether the test runner has printed results, although its process may not have ended. */
export const hasTestResults = (output: string): boolean =>
  PASSED_PATTERN.test(output) || findFirstFailedTest(output) !== undefined;
