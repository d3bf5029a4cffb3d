/** Reads the output of test runners: which test failed, and why. */

/**
 * How a failed test is printed by TAP, Node.js, pytest, unittest, Go, Jest, Vitest, Mocha, Gradle
 * and Maven.
 */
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
/**
 * A line of a stack trace in JavaScript or Java. Excerpts omit these lines, because a long trace
 * would displace the error itself.
 */
const STACK_FRAME_PATTERN = /^\s+at /;

/** The lines of an error's message that an excerpt keeps, if later lines would displace them. */
const MAX_MESSAGE_LINES = 5;
/** The first line of an error in Go, Java, Python or JavaScript. */
const ERROR_MESSAGE_PATTERN =
  /^(?:panic: |fatal error: |Exception in thread |[\w.$]*(?:Error|Exception)(?: \[\w+\])?(?::|$))/;
/**
 * The first line of an error with any name, such as `KafkaJSNumberOfRetriesExceeded` or
 * `queue.Full`. It counts only next to a stack trace.
 */
const NAMED_MESSAGE_PATTERN = /^[\w.$]+(?: \[\w+\])?: /;
/**
 * The `^^^` line with which Node.js and Python mark the place of an uncaught error, just above its
 * message.
 */
const SOURCE_MARKER_PATTERN = /^[\s~]*\^[\^~]*\s*$/;
const PYTHON_FRAME_PATTERN = /^ {2}File ".*", line \d+/;

/** Matches TOPIC_AUTHORIZATION_FAILED by its name, its exception or its message. */
const REFUSED_WRITE_PATTERN =
  /topic[ _]?authorization[ _]?(?:failed|exception|error)|not authorized to access (?:this )?topic/i;

/**
 * Recognizes a log entry by a time of day or a level. A leading `[ERROR]` does not count, because
 * Maven reports failed tests that way.
 */
const LOG_ENTRY_PATTERN =
  /\d\d:\d\d:\d\d|\blevel"?[:=]|^%\d\||(?<!^\[)\b(?:ERROR|WARN|WARNING|INFO|DEBUG)\b/;

/**
 * Whether the output reports TOPIC_AUTHORIZATION_FAILED outside a log entry. Clients log the error
 * even if the application ignores it.
 */
export const reportsRefusedWrite = (output: string): boolean =>
  output
    .split('\n')
    .some((line) => REFUSED_WRITE_PATTERN.test(line) && !LOG_ENTRY_PATTERN.test(line));

/**
 * Returns the name of a failed test, and the output from that test on. The first pattern that
 * matches decides.
 */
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

/**
 * The lines that explain a failure: those of the first failed test, or else the message of the last
 * error and the last lines.
 */
export function extractFailureLines(output: string): string[] {
  const failure = findFirstFailedTest(output);
  const allLines = (failure?.text ?? output).split(/\r?\n/).filter((line) => line.trim() !== '');
  const lines = omitStackFrames(allLines);
  if (failure !== undefined) return lines.slice(0, MAX_EXCERPT_LINES);

  const messageIndex = allLines.findLastIndex(beginsErrorMessage);
  const linesFromMessage = messageIndex < 0 ? [] : omitStackFrames(allLines.slice(messageIndex));
  if (linesFromMessage.length <= MAX_EXCERPT_LINES) return lines.slice(-MAX_EXCERPT_LINES);

  const lastLineCount = MAX_EXCERPT_LINES - MAX_MESSAGE_LINES - 1;
  return [...linesFromMessage.slice(0, MAX_MESSAGE_LINES), '...', ...lines.slice(-lastLineCount)];
}

const omitStackFrames = (lines: readonly string[]): string[] =>
  lines.filter((line) => !STACK_FRAME_PATTERN.test(line));

function beginsErrorMessage(line: string, index: number, lines: readonly string[]): boolean {
  if (/^\s/.test(line)) return false;
  if (ERROR_MESSAGE_PATTERN.test(line) || SOURCE_MARKER_PATTERN.test(lines[index - 1] ?? '')) {
    return true;
  }

  // Looks two lines back, because a Python frame has a second line if its source is known.
  const followsPythonFrame = lines
    .slice(Math.max(0, index - 2), index)
    .some((earlierLine) => PYTHON_FRAME_PATTERN.test(earlierLine));
  const isNextToStack = followsPythonFrame || STACK_FRAME_PATTERN.test(lines[index + 1] ?? '');
  return isNextToStack && NAMED_MESSAGE_PATTERN.test(line);
}

export const haveTestsPassed = (output: string): boolean =>
  PASSED_PATTERN.test(output) && findFirstFailedTest(output) === undefined;

/** Whether the test runner has printed results, although its process may not have ended. */
export const hasTestResults = (output: string): boolean =>
  PASSED_PATTERN.test(output) || findFirstFailedTest(output) !== undefined;
