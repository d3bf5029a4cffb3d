/** Tests how a release finds the tests that ran in no step. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { removeFolder, temporaryFolder } from '../../compat/temporary-folder.ts';
import { listTests, readRecords } from '../../compat/test-list.ts';

const JAVA_FILE = 'clients/java/src/test/java/io/blumfeld/ClusterTest.java';
const PYTHON_FILE = 'clients/python/tests/test_broker.py';

describe('the list of all tests', () => {
  let folder: string;

  function listReports(...reports: string[]): readonly string[] {
    for (const [index, report] of reports.entries()) writeFileSync(join(folder, `${index}.xml`), report);
    return listTests([JAVA_FILE, PYTHON_FILE], readRecords(folder)).lines;
  }

  beforeEach(() => void (folder = temporaryFolder('test-list')));
  afterEach(() => removeFolder(folder));

  it('counts a test that one step has skipped and another has run', () => {
    const test = { file: 'test/a.test.ts', title: 'mounts' };
    const records = [
      { ...test, hasRun: false, reason: 'needs root' },
      { ...test, hasRun: true },
    ];
    expect(listTests(['test/a.test.ts', 'test/support/b.ts'], records).lines).to.deep.equal(['ran: test/a.test.ts: mounts']);
  });

  it('has the tests that Maven and pytest report', () => {
    const lines = listReports(
      `<testcase name="fails" classname="io.blumfeld.ClusterTest"><skipped message="needs Blumfeld"/></testcase>
       <testcase name="starts" classname="io.blumfeld.ClusterTest"><skipped/></testcase>`,
      `<testcase name="fails(int)[1]" classname="io.blumfeld.ClusterTest$Nested" time="0.1"/>
       <testcase classname="tests.test_broker" name="test_stop" time="1"><system-out>text</system-out></testcase>`,
    );
    expect(lines).to.deep.equal([`ran: ${JAVA_FILE}: fails`, `missing: ${JAVA_FILE}: starts`, `ran: ${PYTHON_FILE}: test_stop`]);
  });

  it('misses a class that was skipped as a whole, and a file without a report', () => {
    const lines = listReports('<testcase name="" classname="io.blumfeld.ClusterTest"><skipped/></testcase>');
    expect(lines).to.deep.equal([`missing: ${JAVA_FILE}: all of its tests`, `missing: ${PYTHON_FILE}: all of its tests`]);
  });
});
