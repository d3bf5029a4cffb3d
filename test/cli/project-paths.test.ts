/** What the refusal of a path in `blumfeld.json` tells the user to do. */
import { statSync, symlinkSync } from 'node:fs';
import { expect } from 'chai';
import { createLinkError, resolveInputPath } from '../../src/cli/project/paths.ts';
import { describeCurrentProcess } from '../../src/world/node/node-claimant.ts';
import { useProjectFolder } from '../support/project-folder.ts';
import { needs } from '../support/skips.ts';

describe('The advice for a path', () => {
  const { at, write } = useProjectFolder();
  beforeEach(() => write('all/order.avsc'));

  const resolve = (text: string, flag?: string) => () => resolveInputPath(at('all/app/blumfeld.json'), text, ['like'], flag);

  it('outside a project without a repository names the folder that has both', () => {
    write('all/app/blumfeld.json');
    expect(resolve('../order.avsc')).to.throw(`; if all of ${at('all')} belongs to it, run git init there`);
  });

  it("in a folder of Git's offers no repository", () => {
    write('all/app/blumfeld.json');
    expect(resolve('git~1/config')).to.throw(/; name a file in it$/);
  });

  it('through a link out of the project offers no repository', function () {
    needs(this, 'symbolic links', process.platform !== 'win32');
    write('all/app/blumfeld.json');
    symlinkSync(at('all/order.avsc'), at('all/app/link'));
    expect(resolve('link')).to.throw(/; name a file in it$/);
  });

  it('outside a repository offers no second one, but the flag if there is one', () => {
    write('all/app/.git/config');
    expect(resolve('../order.avsc')).to.throw(/; name a file in it$/);
    expect(resolve('../order.avsc', '--like FILE')).to.throw(/; name a file in it, or pass --like FILE$/);
  });

  const explainLink = (key: string) => createLinkError(at('blumfeld.json'), at('data'), [key], at('data')).message;

  it('through a link is a flag for a report, and another folder for the data', () => {
    expect(explainLink('report')).to.match(/project; remove the link, or name the path with a flag$/);
    expect(explainLink('dataDir')).to.include('project; remove the link, or write "dataDir"');
  });

  it('through a link begins with the stop of a broker that may still run there', () => {
    const own = describeCurrentProcess();
    const ended = { ...own, pid: 2 ** 22 + 1 };
    const results = [own, ended, { ...ended, boot: 'another machine' }].map((owner) => {
      write('data/.lock');
      write('data/blumfeld.state', `${JSON.stringify({ owner, directoryInode: statSync(at('data')).ino })}\n`);
      return explainLink('dataDir').includes('first stop its broker');
    });
    expect(results).to.deep.equal([true, false, true]);
  });
});
