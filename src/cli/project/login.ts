/** Finds the password for a running broker, whose state file has only a checksum of it. */
import { isObject } from '../../basics/json-text.ts';
import { tryOrUndefined } from '../../basics/thrown.ts';
import { getPasswordVariable } from '../../library/description/users.ts';
import { computeOptionChecksum } from '../background/option-checksum.ts';
import type { ReadyState } from '../background/state-file.ts';
import { readProjectFile } from './data-dirs.ts';

export interface Login {
  readonly user: string;
  /** Undefined if neither the project's file nor the user's variable has it. */
  readonly password: string | undefined;
  readonly isFromFile: boolean;
}

const USER_LABEL_PREFIX = '--user ';

/** Prefers a user whose password is known. Undefined for a broker without `--user` or `users`. */
export function findLogin({ options, message }: ReadyState): Login | undefined {
  const file = message?.projectFile;
  const usersOfFile = tryOrUndefined(() =>
    file === undefined
      ? undefined
      : readProjectFile(file, (json) => (isObject(json) ? json.get('users') : undefined)).value,
  );

  const logins = Object.keys(options)
    .filter((label) => label.startsWith(USER_LABEL_PREFIX))
    .map((label): Login => {
      const user = label.slice(USER_LABEL_PREFIX.length);
      const filePassword = isObject(usersOfFile) ? usersOfFile.get(user) : undefined;
      const password = [filePassword, process.env[getPasswordVariable(user)]]
        .filter((text) => typeof text === 'string')
        .find((text) => computeOptionChecksum(text) === options[label]);
      return { user, password, isFromFile: password !== undefined && password === filePassword };
    });
  return logins.find(({ password }) => password !== undefined) ?? logins[0];
}
