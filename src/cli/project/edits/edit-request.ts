/**
 * How `--detach` has the running process apply edits. It writes a file, which the process replaces
 * with its answer. The launch lock admits one request at a time.
 */
import { readTextFile } from '../../../basics/file-text.ts';
import { tryParseJsonObjectOrArray } from '../../../basics/json.ts';
import { getErrorMessage, tryOrUndefined } from '../../../basics/thrown.ts';
import { EDIT_REQUEST_FILE } from '../../../broker/storage/directory-entries.ts';
import { startBackgroundTask } from '../../../world/node/node-background-task.ts';
import { NodeFiles } from '../../../world/node/node-files.ts';
import { NodeRandom } from '../../../world/node/node-random.ts';
import { findOccupant, waitForNextPoll } from '../../background/occupant.ts';
import { warn } from '../../framework/warn.ts';
import type { Declared } from './declared.ts';

interface EditMessage {
  readonly id: string;
  /** Only a request has it. */
  readonly declared?: Declared;
  readonly lines?: readonly string[];
  readonly problem?: string | undefined;
}

/** Windows has no such signal, so there the process looks for the file at intervals. */
const SIGNAL = process.platform === 'win32' ? undefined : 'SIGUSR2';
const CHECK_INTERVAL_MS = 250;

const files = new NodeFiles();

const getRequestPath = (dataDir: string): string => `${dataDir}/${EDIT_REQUEST_FILE}`;

const readMessage = (path: string): EditMessage | undefined =>
  tryOrUndefined(
    () => tryParseJsonObjectOrArray(readTextFile(files, path)) as EditMessage | undefined,
  );

const writeMessage = (path: string, message: EditMessage): Promise<void> =>
  files.replaceFile(path, JSON.stringify(message), 'owner');

/** Prints a line for each change. Rejects if an edit fails, or if the process ends meanwhile. */
export async function requestEdits(
  dataDir: string,
  pid: number,
  declared: Declared,
): Promise<void> {
  const path = getRequestPath(dataDir);
  const id = new NodeRandom().bytes(8).toString('hex');
  await writeMessage(path, { id, declared });

  try {
    if (SIGNAL !== undefined) process.kill(pid, SIGNAL);
    for (;;) {
      await waitForNextPoll();
      const { localPid } = (await findOccupant(dataDir)) ?? {};
      const answer = readMessage(path);

      if (answer?.id === id && answer.declared === undefined) {
        for (const line of answer.lines ?? []) warn(line);
        if (answer.problem === undefined) return;
        throw new Error(answer.problem);
      }
      if (localPid !== pid) throw new Error(`process ${pid} has ended; start again`);
      if (answer === undefined) {
        throw new Error(`process ${pid} could not answer in ${path}; is the disk full?`);
      }
    }
  } finally {
    tryOrUndefined(() => files.remove(path));
  }
}

export function onEditRequests(
  dataDir: string,
  apply: (declared: Declared, report: (line: string) => void) => Promise<void>,
): void {
  const path = getRequestPath(dataDir);

  const answer = async (): Promise<void> => {
    const { id, declared } = readMessage(path) ?? {};
    if (id === undefined || declared === undefined) return;

    const lines: string[] = [];
    const problem = await apply(declared, (line) => lines.push(line)).then(
      () => undefined,
      getErrorMessage,
    );
    // After Ctrl-C, the next command may have written its own request.
    if (readMessage(path)?.id !== id) return;
    await writeMessage(path, { id, lines, problem }).catch(() =>
      tryOrUndefined(() => files.remove(path)),
    );
  };

  let lastAnswer = Promise.resolve();
  const check = (): void => {
    lastAnswer = lastAnswer.then(answer);
  };

  // A request that a killed command has left is older than this start.
  tryOrUndefined(() => files.remove(path));
  if (SIGNAL !== undefined) process.on(SIGNAL, check);
  else startBackgroundTask({ intervalMs: CHECK_INTERVAL_MS, onInterval: check, onExit: () => {} });
}
