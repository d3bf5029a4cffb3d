/** `git add .` stages no key, password or record that Blumfeld has written. */
import { expect } from 'chai';
import { gitIn, needsGit } from '../support/git.ts';
import { useProjectFolder } from '../support/project-folder.ts';

describe('git add', function () {
  this.timeout(60_000);
  const { at, read, write, run } = useProjectFolder();
  beforeEach(function () {
    needsGit(this);
    write('main/.keep');
    gitIn(at('main'))('init');
  });

  function listStaged(workTree: string): string[] {
    gitIn(at(workTree))('add', '.');
    return gitIn(at(workTree))('ls-files').toString().split('\n').filter(Boolean);
  }

  it('leaves out a file of --write-settings that has secrets, and no other', async () => {
    write('main/.git/info/exclude', 'notes.txt');
    write('main/notes.txt');
    await run('start --data-dir main/data --tls auto --write-settings main/tls[1].properties');
    await run('start --data-dir main/data --user ann:secret --write-settings main/login.properties');
    await run('start --data-dir main/data --write-settings main/tls1.properties');
    expect(listStaged('main')).to.deep.equal(['.keep', 'tls1.properties']);
  });

  it("leaves out the data in a directory with the user's .gitignore, also in a further work tree", async () => {
    listStaged('main');
    gitIn(at('main'))('commit', '-m', 'first');
    gitIn(at('main'))('worktree', 'add', at('further'));

    for (const [workTree, command] of [
      ['main', 'start --topic a'],
      ['further', 'cluster --brokers 1'],
    ] as const) {
      write(`${workTree}/in-${workTree}/.gitignore`, '*.csv\n');
      await run(`${command} --tls auto --data-dir ${workTree}/in-${workTree}`);
      expect(listStaged(workTree)).to.deep.equal(['.keep', `in-${workTree}/.gitignore`]);
      expect(read(`${workTree}/in-${workTree}/.gitignore`)).to.equal('*.csv\n');
    }

    const excluded = read('main/.git/info/exclude');
    await run('start --tls auto --data-dir main/in-main');
    expect(read('main/.git/info/exclude')).to.equal(excluded);
  });
});
