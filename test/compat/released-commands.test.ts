/** Tests the check that each released command has a released test that ran. */
import { expect } from 'chai';
import { verdictsOfCommands } from '../../compat/released/commands.ts';

const SURFACE = '--help\nprove\nprove --input VALUE\nrun\nrun --testcontainers\n';
const RUN = 'node build/bin/main.cjs run --testcontainers -- npm test';
const PROVE = 'node --no-opt build/bin/main.cjs prove -- npm start';

function listFailures(commandLines: readonly string[], untested: readonly string[] = []): string[] {
  const processes = commandLines.map((line) => line.split(' '));
  return verdictsOfCommands(SURFACE, processes, untested).flatMap(({ name, fault }) => (fault === undefined ? [] : name));
}

describe('the commands of the last release', () => {
  it('pass if a test has started each of them', () => {
    expect(listFailures([RUN, PROVE])).to.deep.equal([]);
  });

  for (const [what, commandLine] of [
    ['no test has started', 'tar xzf golden.tar.gz'],
    ['has only printed its help', 'node build/bin/main.cjs prove --help'],
    ['is only an argument', 'node build/bin/main.cjs run -- prove'],
    ['is the name of another program', 'prove t/all.t'],
  ] as const) {
    it(`fail for a command that ${what}`, () => {
      expect(listFailures([RUN, commandLine])).to.deep.equal(['a released test of prove has run']);
    });
  }

  it('fail if no test has used --testcontainers', () => {
    expect(listFailures(['node build/bin/main.cjs run -- npm test', PROVE])).to.deep.equal([
      'a released test of --testcontainers has run',
    ]);
  });

  it('excuse a listed command only while no test starts it', () => {
    expect(listFailures([RUN], ['prove'])).to.deep.equal([]);
    expect(listFailures([RUN, PROVE], ['prove'])).to.deep.equal(['the release has no test of prove']);
  });
});
