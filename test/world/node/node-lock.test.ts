import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, openSync, promises, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { StorageFailure } from '../../../src/world/files.ts';
import { formatLockClaim, parseLockClaim } from '../../../src/world/lock-claim.ts';
import { NodeFiles } from '../../../src/world/node/node-files.ts';
import { DEFAULT_LOCK_FUNCTIONS, tryLockFile, type LockFunctions } from '../../../src/world/node/node-lock.ts';
import { describeCurrentProcess } from '../../../src/world/node/node-claimant.ts';
import { lockOpenFile } from '../../../src/world/node/node-system-calls.ts';
import { needs, needsLinux } from '../../support/skips.ts';
import { urlOfModule } from '../../support/locations.ts';

/** Locks a file as Java does. The program prints `held` or `taken`, then waits for the end of its input. */
const AS_JAVA = `
const koffi = require('koffi');
const fcntl = koffi.load(null).func('int fcntl(int file, int command, void *lock)');
const F_SETLK = 6;
const lock = Buffer.from(new Int16Array([1, ...Array(31).fill(0)]).buffer);
console.log(fcntl(require('node:fs').openSync(process.argv[1], 'w'), F_SETLK, lock) === 0 ? 'held' : 'taken');
process.stdin.resume().on('end', () => process.exit());`;

/** Simulates a machine that has no file locks and shares its disk. */
const machine = (boot: string, more: Partial<LockFunctions> = {}): LockFunctions => ({
  ...DEFAULT_LOCK_FUNCTIONS,
  describeCurrentProcess: () => ({ ...describeCurrentProcess(), boot }),
  isLocalDisk: () => false,
  open: (path) => ({ descriptor: openSync(path, 'r+'), systemLock: 'unknown' }),
  bindAbstractSocket: () => Promise.resolve(() => undefined),
  ...more,
});

describe('The lock of a data directory', () => {
  let directory: string;
  let path: string;
  const held: (() => void)[] = [];
  const mounts: string[] = [];

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'blumfeld-lock-'));
    path = join(directory, '.lock');
  });
  afterEach(() => {
    for (const unlock of held.splice(0)) unlock();
    for (const mount of mounts.splice(0)) spawnSync('umount', ['-l', mount]);
    rmSync(directory, { recursive: true });
  });

  const lock = async (smith?: LockFunctions, at = path): Promise<(() => void) | undefined> => {
    const unlock = await tryLockFile(at, smith);
    if (unlock !== undefined) held.push(unlock);
    return unlock;
  };
  const free = (): void => held.pop()?.();

  async function asJava<T>(use: (answer: string) => T | Promise<T>, at = path): Promise<T> {
    const child = spawn(process.execPath, ['-e', AS_JAVA, at], { stdio: ['pipe', 'pipe', 'inherit'] });
    try {
      const [answer] = (await once(child.stdout, 'data')) as [Buffer];
      return await use(String(answer).trim());
    } finally {
      const closed = once(child, 'close');
      child.stdin.end();
      await closed;
    }
  }

  it('lets the group write a new lock file only if it may write to the directory', async function () {
    needsLinux(this, 'the test uses its file modes');
    for (const mode of [0o755, 0o775]) {
      chmodSync(directory, mode);
      await lock(DEFAULT_LOCK_FUNCTIONS, `${path}-${mode}`);
      expect(statSync(`${path}-${mode}`).mode & 0o022).to.equal(mode & 0o022);
    }
  });

  it('has a single owner at a time, identifies the owner in the file, and leaves the file empty', async () => {
    expect(await lock()).not.to.equal(undefined);
    expect(parseLockClaim(readFileSync(path, 'utf8'))?.pid).to.equal(process.pid);
    expect(await lock()).to.equal(undefined);
    free();
    expect(statSync(path).size).to.equal(0);
    await new Promise((resolve) => setImmediate(resolve));
    expect(await lock()).not.to.equal(undefined);
  });

  it('excludes Java, and is refused while Java holds it', async function () {
    needsLinux(this, 'the test calls fcntl with the constants of Linux');
    await asJava(async (answer) => {
      expect(answer).to.equal('held');
      expect(await lock()).to.equal(undefined);
    });
    expect(await lock()).not.to.equal(undefined);
    // This would release an ordinary process lock.
    readFileSync(path);
    expect(await asJava((answer) => answer)).to.equal('taken');
  });

  it('excludes brokers in other containers, and is free as soon as such a broker is killed', async function () {
    const container = ['--pid', '--net', '--mount-proc', '--fork', '--kill-child'];
    needsLinux(this, 'containers are namespaces');
    needs(this, 'the right to create namespaces', spawnSync('unshare', [...container, 'true']).status === 0);
    const module = urlOfModule('src/world/node/node-lock.ts');
    const script = `
      import(${JSON.stringify(module)})
        .then(({ tryLockFile }) => tryLockFile(process.argv[1]))
        .then((unlock) => console.log(unlock === undefined ? 'taken' : 'held'));
      setInterval(() => undefined, 1000);`;
    const inContainer = async (): Promise<{ answer: string; kill: () => Promise<unknown> }> => {
      const child = spawn('unshare', [...container, process.execPath, '-e', script, path], {
        stdio: ['ignore', 'pipe', 'inherit'],
      });
      const closed = once(child, 'close');
      const [answer] = (await once(child.stdout, 'data')) as [Buffer];
      const kill = (): Promise<unknown> => {
        child.kill('SIGKILL');
        return closed;
      };
      return { answer: String(answer).trim(), kill };
    };
    const first = await inContainer();
    const second = await inContainer();
    expect(await lock()).to.equal(undefined);
    await Promise.all([first.kill(), second.kill()]);
    expect([first.answer, second.answer]).to.deep.equal(['held', 'taken']);
    const third = await inContainer();
    await third.kill();
    expect(third.answer).to.equal('held');
    expect(await lock({ ...DEFAULT_LOCK_FUNCTIONS, maxOwnerPolls: 1_000_000 })).not.to.equal(undefined);
  });

  it('is detected without system calls, even if the mount table and stat report different devices', async function () {
    needsLinux(this, 'the test mounts an overlay');
    needs(this, 'root', process.getuid?.() === 0);
    for (const name of ['upper', 'lower', 'merged']) mkdirSync(join(directory, name));
    const [upper, lower, merged] = ['upper', 'lower', 'merged'].map((name) => join(directory, name));
    needs(this, 'the right to mount', spawnSync('mount', ['-t', 'tmpfs', 'tmpfs', upper ?? '']).status === 0);
    mounts.push(upper ?? '');
    for (const name of ['files', 'work']) mkdirSync(`${upper}/${name}`);
    const options = `lowerdir=${lower},upperdir=${upper}/files,workdir=${upper}/work,xino=off`;
    needs(this, 'overlayfs', spawnSync('mount', ['-t', 'overlay', 'overlay', '-o', options, merged ?? '']).status === 0);
    mounts.unshift(merged ?? '');
    for (const at of [path, `${merged}/.lock`]) {
      await asJava(async () => expect(await lock(machine('here'), at)).to.equal(undefined), at);
      expect(await lock(machine('here'), at)).not.to.equal(undefined);
    }
  });

  it("is looked up in the kernel's list of locks only if an existing file cannot be locked", async function () {
    needsLinux(this, 'the list of locks is in /proc');
    const { readFile } = promises;
    let asked = 0;
    promises.readFile = ((...args: Parameters<typeof readFile>) => {
      if (args[0] === '/proc/locks') asked++;
      return readFile(...args);
    }) as typeof readFile;
    const counts: number[] = [];
    try {
      for (const smith of [machine('here'), machine('here'), undefined]) {
        expect(await lock(smith)).not.to.equal(undefined);
        free();
        await new Promise((resolve) => setImmediate(resolve));
        counts.push(asked);
      }
    } finally {
      promises.readFile = readFile;
    }
    expect(counts).to.deep.equal([0, 1, 1]);
  });

  it('is granted for a new file that reuses the inode of a removed, locked file', async () => {
    expect(await lock()).not.to.equal(undefined);
    rmSync(path);
    for (let i = 0; i < 20; i++)
      expect(await lock(DEFAULT_LOCK_FUNCTIONS, join(directory, `${i}.lock`)), `lock ${i}`).not.to.equal(undefined);
  });

  describe('whose owner removes the file as it stops', () => {
    /** `open` is the first attempt of the successor, during which it stops the owner. */
    async function expectOneSuccessor(open: (stopOwner: () => void) => ReturnType<LockFunctions['open']>): Promise<void> {
      expect(await lock()).not.to.equal(undefined);
      let hasStopped = false;
      const stopOwner = (): void => {
        new NodeFiles().remove(path);
        free();
        hasStopped = true;
      };

      const successor = {
        ...DEFAULT_LOCK_FUNCTIONS,
        open: () => (hasStopped ? DEFAULT_LOCK_FUNCTIONS.open(path) : open(stopOwner)),
      };
      expect(await lock(successor), 'the successor').not.to.equal(undefined);
      expect(hasStopped).to.equal(true);
      expect(await lock(), 'a third broker').to.equal(undefined);
    }

    it('goes to a successor that has seen the file, but not yet opened it', async () => {
      await expectOneSuccessor((stopOwner) => {
        stopOwner();
        return DEFAULT_LOCK_FUNCTIONS.open(path);
      });
    });

    it('goes only to a successor that has opened the file, but not yet locked it', async function () {
      needsLinux(this, 'other systems open and lock a file in one step');
      await expectOneSuccessor((stopOwner) => {
        const descriptor = openSync(path, 'r+');
        stopOwner();
        return { descriptor, systemLock: lockOpenFile(descriptor) };
      });
    });
  });

  describe('between machines', () => {
    it('is refused to a second machine while the first owner is alive, and granted afterwards', async () => {
      expect(await lock(machine('one'))).not.to.equal(undefined);
      expect(await lock(machine('two'))).to.equal(undefined);
      free();
      expect(await lock(machine('two'))).not.to.equal(undefined);
    });

    it('is granted to only one of several machines that request it at the same moment', async () => {
      writeFileSync(path, '');
      const given = await Promise.all(['one', 'two', 'three'].map((boot) => lock(machine(boot))));
      expect(given.filter((unlock) => unlock !== undefined)).to.have.lengthOf(1);
    });

    it('is granted to another machine if the owner is dead and does not respond', async () => {
      const claim = { ...describeCurrentProcess(), boot: 'one', hasSystemLock: false, hasOwnDisk: false, id: 'a', answer: 'b' };
      writeFileSync(path, formatLockClaim(claim));
      expect(await lock(machine('two', { maxOwnerPolls: 3 }))).not.to.equal(undefined);
      expect(parseLockClaim(readFileSync(path, 'utf8'))?.boot).to.equal('two');
    });

    it('is checked before a write if the owner was paused for long', async () => {
      const files = new NodeFiles();
      const file = files.open(join(directory, 'file'), 'create');
      expect(await lock(machine('one'))).not.to.equal(undefined);
      const claim = { ...describeCurrentProcess(), boot: 'two', hasSystemLock: false, hasOwnDisk: false, id: 'a', answer: 'b' };
      writeFileSync(path, formatLockClaim(claim));
      const { now } = Date;
      Date.now = () => now() + 10_000;
      try {
        const changes = [
          () => file.write([Buffer.from('x')], 0),
          () => file.truncate(0),
          () => files.writeFile(join(directory, 'other'), 'x'),
          () => files.rename(file.path, join(directory, 'other')),
          () => files.remove(file.path),
        ];
        for (const change of changes) expect(change).to.throw(StorageFailure, 'another broker has taken the data directory over');
        expect(() => files.open(join(directory, 'new'), 'create')).to.throw(StorageFailure);
        for (const change of [() => files.replaceFile(file.path, 'x'), () => files.removeLater(file.path)]) {
          expect(await change().catch((error: unknown) => error)).to.be.instanceOf(StorageFailure);
        }
      } finally {
        Date.now = now;
      }
      expect(files.list(directory).map(({ name }) => name)).to.have.members(['.lock', 'file']);
      expect(file.size()).to.equal(0);
      file.close();
      free();
      expect(parseLockClaim(readFileSync(path, 'utf8'))?.boot).to.equal('two');
    });
  });
});
