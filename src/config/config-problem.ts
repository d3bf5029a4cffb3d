/**
 * A problem with one config. It has the config's name, so that a caller can add the line of the
 * file that sets the config.
 */
import { SettingsError } from './settings-error.ts';

export interface ConfigProblem {
  readonly configName: string;
  /** The text of the error or warning. It names the config, but not the file that sets it. */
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
