import { SettingsError } from './settings-error.ts';

/** A port that another process has. The commands add who that is, and which flag avoids it. */
export class PortInUseError extends SettingsError {
  readonly port: number;
  /** The message without its advice. */
  readonly problem: string;
  /** What the user can choose instead. */
  readonly alternative: string;

  /** `purpose` says what the port was to be opened for, such as `listener PLAINTEXT`. */
  constructor(port: number, purpose: string, alternative = 'another port') {
    const problem = `Port ${port} (${purpose}) is in use by another process`;
    super(`${problem}; stop that one or choose ${alternative}`);
    this.port = port;
    this.problem = problem;
    this.alternative = alternative;
  }
}

/** A port of the schema registry or the control interface that cannot be opened. */
export class HttpPortError extends SettingsError {
  readonly port: number;
  readonly server: 'schema registry' | 'control interface';
  /** The message without its advice. */
  readonly problem: string;

  /** `reason` is the rest of a sentence that begins with the port. */
  constructor(port: number, server: HttpPortError['server'], reason: string) {
    const problem = `Port ${port} of the ${server} ${reason}`;
    super(`${problem}; choose another one, or 0`);
    this.port = port;
    this.server = server;
    this.problem = problem;
  }
}
