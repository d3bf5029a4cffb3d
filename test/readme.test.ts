/**
 * Compares the generated tables in docs/ and the generated classes in clients/ with the broker. `UPDATE=1`, which `npm run docs`
 * sets, rewrites them.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { loadAllCommands } from '../src/cli/commands.ts';
import { clientResults } from './support/client-results.ts';
import { WITH_EFFECTS, withOptions } from './support/declared-members.ts';
import { readReferencePages } from './support/examples.ts';
import { withCommandFlags } from './support/flag-tables.ts';
import { withMetrics } from './support/metrics-table.ts';
import { withRequests } from './support/requests-table.ts';
import { withSettings } from './support/settings-tables.ts';

const commands = await loadAllCommands();

function hasItsTables(path: string, withTables: (document: string) => string): void {
  const document = readFileSync(path, 'utf8');
  const wanted = withTables(document);
  if (process.env['UPDATE'] === '1') writeFileSync(path, wanted);
  else expect(document, 'npm run docs writes it').to.equal(wanted);
}

describe('docs/', () => {
  it('lists the flags that the commands declare', () => {
    for (const [name, text] of withCommandFlags(readReferencePages(), commands))
      hasItsTables(`docs/reference/${name}`, () => text);
  });

  it('lists the broker’s metrics in metrics.md', () => hasItsTables('docs/reference/metrics.md', withMetrics));

  it('lists the requests that the broker advertises in requests.md', () =>
    hasItsTables('docs/reference/requests.md', withRequests));

  it('lists the supported settings in settings.md', () => hasItsTables('docs/reference/settings.md', withSettings));

  it('lists the options of Broker.start in settings.md', () => hasItsTables('docs/reference/settings.md', withOptions));
});

describe('clients/', () => {
  it('have each effect of faults, as the manual has', () => {
    for (const [path, withEffects] of Object.entries(WITH_EFFECTS)) hasItsTables(path, withEffects);
  });

  it('have the results of the control interface', () => {
    for (const [path, text] of clientResults()) hasItsTables(path, () => text);
  });
});
