/** The schema registry of the command `blumfeld start`, which is killed after each response. */
import { expect } from 'chai';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCommand } from '../support/child-broker.ts';

const KILLS = 4;

describe('a schema registry that is killed after each response', () => {
  const folder = mkdtempSync(join(tmpdir(), 'blumfeld-'));
  after(() => rmSync(folder, { recursive: true, force: true }));

  it('loses no schema, and gives no id twice', async () => {
    const args = ['start', '--port', '0', '--host', 'localhost', '--no-control', '--schema-registry', '0', '--data-dir', folder];
    for (let count = 1; count <= KILLS; count++) {
      const { ready, process: child, ended } = runCommand(args);
      const url = /schema registry on (\S+)/.exec(await ready)?.[1];
      const expected = Array.from({ length: count - 1 }, (_unused, index) => `subject${index + 1}`);
      expect(await (await fetch(`${url}/subjects`)).json()).to.deep.equal(expected);
      const body = JSON.stringify({ schemaType: 'JSON', schema: JSON.stringify({ title: `Schema ${count}` }) });
      const response = await fetch(`${url}/subjects/subject${count}/versions`, { method: 'POST', body });
      expect(await response.json()).to.include({ id: count });
      child.kill('SIGKILL');
      await ended;
    }
  });
});
