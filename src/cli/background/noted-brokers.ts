/** Lists this user's running brokers and clusters by their notes in the temporary folder. */
import { tryParseJsonObjectOrArray } from '../../basics/json.ts';
import { tryOrUndefined } from '../../basics/thrown.ts';
import { isProcessRunning } from '../../world/node/node-claimant.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { isFileOfThisUser } from '../../world/node/node-links.ts';
import { isLocalProcess } from '../../world/node/node-lock-probe.ts';
import { SharedDirectory } from '../../world/node/node-shared-directory.ts';
import { getTemporaryFilePath } from '../../world/node/node-temporary.ts';
import { BROKER_NOTE_PREFIX, type BrokerNote } from './broker-note.ts';
import { readState } from './occupant.ts';
import type { ProcessState, ReadyState } from './state-file.ts';

export interface NotedBroker extends BrokerNote {
  readonly state: ProcessState;
  readonly ready: ReadyState;
}

const files = new NodeFiles();

/** Also removes the notes of killed processes, which nobody else would. */
export function listNotedBrokers(): NotedBroker[] {
  const folder = new SharedDirectory(getTemporaryFilePath(''));
  return (tryOrUndefined(() => folder.listFiles()) ?? [])
    .filter((name) => name.startsWith(BROKER_NOTE_PREFIX))
    .flatMap((name) => tryOrUndefined(() => readNote(getTemporaryFilePath(name))) ?? []);
}

function readNote(path: string): NotedBroker | undefined {
  // With a note, another user could lead this user's commands to any broker.
  if (!isFileOfThisUser(path)) return undefined;

  const note = tryParseJsonObjectOrArray(files.readFile(path).toString()) as BrokerNote | undefined;
  if (note === undefined || !isLocalProcess(note.owner)) return undefined;
  if (!isProcessRunning(note.owner.pid, note.owner.startedAt)) {
    files.remove(path);
    return undefined;
  }

  const state = readState(note.dataDir);
  if (state?.ready === undefined || state.owner.pid !== note.owner.pid) return undefined;
  return { ...note, state, ready: state.ready };
}

export const removeNotesOfKilledBrokers = (): void => void listNotedBrokers();

/** Whether both paths exist and lead to the same place, also through links. */
export function isSamePlace(path: string | undefined, otherPath: string): boolean {
  if (path === undefined) return false;
  return tryOrUndefined(() => files.realPath(path) === files.realPath(otherPath)) === true;
}

/** The running brokers that were started with this `blumfeld.json`, wherever their data lies. */
export const listBrokersOfProject = (projectFile: string): NotedBroker[] =>
  listNotedBrokers().filter(({ ready }) => isSamePlace(ready.message?.projectFile, projectFile));
