/** Records the tests of a run in the folder that `TEST_RECORDS` names. A release uses them to find tests that ran nowhere. */
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { Context, RootHookObject } from 'mocha';
import { reasonIn, withoutReason } from './skips.ts';

export interface TestRecord {
  /** The source file, or the class of a test in Java or Python. */
  readonly file: string;
  readonly title: string;
  readonly hasRun: boolean;
  /** What the platform lacks for this test. */
  readonly reason?: string | undefined;
}

export const mochaHooks: RootHookObject = {
  afterAll(this: Context) {
    const folder = process.env['TEST_RECORDS'];
    if (folder === undefined) return;

    const records: TestRecord[] = [];
    this.test?.parent?.eachTest((test) => {
      records.push({
        file: relative('.', test.file ?? '').replace(/^build\/(.*)js$/, '$1ts'),
        title: withoutReason(test.fullTitle()),
        hasRun: test.isPassed() || test.isFailed(),
        reason: reasonIn(test.fullTitle()),
      });
    });
    writeFileSync(join(folder, `${randomUUID()}.json`), JSON.stringify(records));
  },
};
