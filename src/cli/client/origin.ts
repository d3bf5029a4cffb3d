/** Says from where a command has its cluster, its registry, its login or its CA. */
import type { Environment } from '../../basics/environment.ts';

export interface Origin {
  /**
   * A `file` is one that the command line names. The file that a variable names counts as a
   * `variable`, because both stay set while people work with other clusters.
   */
  readonly kind: 'flag' | 'file' | 'variable' | 'folder' | 'default';
  /** The flag, the file, the variable or the data directory, for messages. */
  readonly name: string;
}

export interface Given<T> {
  readonly value: T;
  readonly origin: Origin;
}

export const fromOrigin = <T>(origin: Origin, value: T | undefined): Given<T> | undefined =>
  value === undefined ? undefined : { value, origin };

export const fromFlag = (name: string, value: string | undefined): Given<string> | undefined =>
  fromOrigin({ kind: 'flag', name }, value);

/** An empty variable counts as not set. */
export const fromVariable = (name: string, environment: Environment): Given<string> | undefined =>
  fromOrigin({ kind: 'variable', name }, environment[name] || undefined);
