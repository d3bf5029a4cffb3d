/** Names the config that an error or a warning is about, so that a caller can add its line. */
import { SettingsError } from './settings-error.ts';

export interface ConfigProblem {
  readonly configName: string;
  /** Names the config, but not the file that sets it. */
  readonly description: string;
}

export type ConfigWarningHandler = (warning: string, problem?: ConfigProblem) => void;

export class InvalidConfigError extends SettingsError {
  readonly problem: ConfigProblem;

  constructor(problem: ConfigProblem, message = problem.description) {
    super(message);
    this.problem = problem;
  }
}
