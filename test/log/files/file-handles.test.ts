import { expect } from 'chai';
import { FileHandleCache } from '../../../src/log/files/file-handles.ts';
import { StorageFailure } from '../../../src/world/files.ts';
import { FakeFiles } from '../../sim/fake-files.ts';

describe('FileHandleCache', () => {
  function handlesOf(capacity: number): { files: FakeFiles; handles: FileHandleCache } {
    const files = new FakeFiles();
    files.makeDirectory('/d');
    for (const name of ['a', 'b', 'c']) files.writeFile(`/d/${name}`, 'abc');
    return { files, handles: new FileHandleCache(files, capacity) };
  }

  it('opens a file only once, and closes the least recently used files', () => {
    const { files, handles } = handlesOf(2);
    const a = handles.getFile('/d/a');
    expect(handles.getFile('/d/a')).to.equal(a);
    handles.getFile('/d/b');
    handles.getFile('/d/a');
    handles.getFile('/d/c');
    expect([...files.openFiles].map((file) => file.path)).to.have.members(['/d/a', '/d/c']);
  });

  it('creates files only when `create` is called', () => {
    const { files, handles } = handlesOf(2);
    files.remove('/d/a');
    expect(() => handles.getFile('/d/a')).to.throw('open of /d/a failed: ENOENT');
    expect(files.stat('/d/a')).to.equal(undefined);
    handles.create('/d/a');
    expect(handles.getFile('/d/a').size()).to.equal(0);
  });

  it('does not close a file that is in use', async () => {
    const { files, handles } = handlesOf(1);
    let done: () => void = () => undefined;
    const reading = handles.withFile('/d/a', async (file) => {
      await new Promise<void>((resolve) => {
        done = resolve;
      });
      const target = Buffer.alloc(3);
      await file.readLater(target, 0);
      return target.toString();
    });
    handles.getFile('/d/b');
    handles.closeFile('/d/a');
    done();
    expect(await reading).to.equal('abc');
    expect([...files.openFiles].map((file) => file.path)).to.deep.equal(['/d/b']);
  });
});

describe('FileHandleCache above their capacity', () => {
  function crowded() {
    const files = new FakeFiles();
    for (const path of ['/a', '/b', '/c']) files.writeFile(path, '');
    const handles = new FileHandleCache(files, 1);
    return {
      handles,
      held: ['/a', '/b'].map((path) => handles.acquire(path)),
      openPaths: () => Array.from(files.openFiles, ({ path }) => path),
    };
  }

  it('close all surplus files once these are given back', () => {
    const { handles, held, openPaths } = crowded();
    for (const { giveBack } of held) giveBack();
    expect(openPaths()).to.deep.equal(['/a', '/b']);
    handles.getFile('/c');
    expect(openPaths()).to.deep.equal(['/c']);
  });

  it('keep a file for its last user when they are closed, and open no other', () => {
    const { handles, held, openPaths } = crowded();
    handles.acquire('/a');
    handles.close();
    for (const { giveBack } of held) giveBack();
    expect(() => handles.getFile('/c')).to.throw(StorageFailure, 'closed');
    expect(openPaths()).to.deep.equal(['/a']);
  });
});
