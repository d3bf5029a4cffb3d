/** Asks the user before a change that cannot be undone. */

/**
 * Requires that standard input and standard error are terminals: nobody would see a question that
 * goes to a file, and piped input is not meant as an answer.
 */
export const canAskUser = (): boolean => process.stdin.isTTY && process.stderr.isTTY;

/** Reads one line of standard input. Any answer but yes declines, as does the end of the input. */
export async function askForConfirmation(question: string): Promise<boolean> {
  const { createInterface } = await import('node:readline');
  process.stderr.write(`${question} (y/n) `);

  const input = createInterface({ input: process.stdin });
  try {
    for await (const line of input) return /^y(?:es)?$/i.test(line.trim());
    return false;
  } finally {
    input.close();
  }
}
