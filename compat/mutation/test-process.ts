/** Controls one worker process, and replaces it when a mutant has crashed or blocked it. */
import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';
import type { TestRequest, TestResult } from './worker.ts';

const LOAD_TIMEOUT_MS = 120_000;
const CRASHED: TestResult = { passed: false, titles: [], triggeredIds: [], cpuMs: 0, durationMs: 0 };

export class TestProcess {
  readonly #folder: string;
  readonly #loadedFiles = new Set<string>();
  #child: ChildProcess | undefined;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Returns the titles of the file's tests. */
  async load(file: string): Promise<readonly string[]> {
    const request = { file, timeoutMs: LOAD_TIMEOUT_MS };
    let result = await this.#send(request);
    // Work that the previous mutant has left behind can crash the process.
    if (!result.passed) result = await this.#send(request);
    if (!result.passed) throw new Error(`${file} cannot be loaded: ${result.error ?? 'the process has ended'}`);

    this.#loadedFiles.add(file);
    return result.titles;
  }

  async run(request: TestRequest): Promise<TestResult> {
    if (!this.#loadedFiles.has(request.file)) await this.load(request.file);
    return this.#send(request);
  }

  stop(): void {
    this.#child?.kill('SIGKILL');
    this.#child = undefined;
    this.#loadedFiles.clear();
  }

  #start(): ChildProcess {
    return fork(join(this.#folder, 'build/compat/mutation/worker.js'), {
      stdio: 'ignore',
      execArgv: ['--max-old-space-size=1024'],
      env: { ...process.env, TMPDIR: join(this.#folder, 'tmp'), NODE_EXTRA_CA_CERTS: undefined },
    });
  }

  #send(request: TestRequest): Promise<TestResult> {
    if (this.#child?.connected === false) this.stop();
    const child = (this.#child ??= this.#start());

    return new Promise((resolve) => {
      const finish = (result: TestResult): void => {
        clearTimeout(timer);
        child.off('message', finish).off('exit', abandon);
        resolve(result);
      };
      const abandon = (): void => {
        if (this.#child === child) this.stop();
        finish(CRASHED);
      };

      // Mocha's own timer cannot end a loop that never yields.
      const timer = setTimeout(abandon, 3 * request.timeoutMs);
      child.on('message', finish).on('exit', abandon);
      child.send({ ...request, file: join(this.#folder, request.file) }, (error) => error !== null && abandon());
    });
  }
}
