/** What happens to a broker in the background when its directory, its log, its disk or its program changes. */
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { expect } from 'chai';
import { until } from '../../compat/until.ts';
import { deleteData } from '../../src/cli/background/deletion.ts';
import { formatLocalCommand } from '../../src/cli/background/local-command.ts';
import { readState } from '../../src/cli/background/occupant.ts';
import { Broker } from '../../src/library/broker.ts';
import { isProcessRunning } from '../../src/world/node/node-claimant.ts';
import { MAIN, runCommand } from '../support/child-broker.ts';
import { client, CompressionTypes } from '../support/kafkajs.ts';
import { CHECKOUT } from '../support/locations.ts';
import { useProjectFolder } from '../support/project-folder.ts';
import { needs, needsLinux } from '../support/skips.ts';

describe('a broker in the background, after a change', function () {
  this.timeout(90_000);
  const { at, read, write, run } = useProjectFolder();
  const readFiles = (folder: string) =>
    fs
      .readdirSync(at(folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => fs.statSync(at(`${folder}/${name}`)).isFile())
      .map((name) => [name, read(`${folder}/${name}`)]);

  it('of its program is outdated, unless the same code is installed again', async function () {
    needs(this, 'the bundle', MAIN.endsWith('.cjs'));
    fs.cpSync(dirname(MAIN), at('package/build/bin'), { recursive: true, filter: (path) => !/\.(?:map|cache)$/.test(path) });
    fs.symlinkSync(`${CHECKOUT}/node_modules`, at('package/node_modules'), 'junction');
    const args = ['start', '-d', '--port', '0', '--no-control'];
    expect((await runCommand(args, {}, at(''), [], at('package/build/bin/main.cjs')).ended).code).to.equal(0);

    fs.renameSync(at('package/build/bin'), at('package/build/old'));
    expect((await run('status', 1)).stdout).to.match(/^The broker is outdated, .* Start it again after: blumfeld stop /);
    expect((await run('start -d', 1)).stderr).to.include('its program was replaced');

    fs.cpSync(at('package/build/old'), at('package/build/bin'), { recursive: true });
    await run('status');

    fs.appendFileSync(at('package/build/bin/parts/command.cjs'), '0');
    await run('status', 1);
  });

  for (const isStopped of [true, false])
    it(`of its directory for a backup ${isStopped ? 'is stopped' : 'stops by itself'}, and writes nothing there`, async function () {
      needsLinux(this, 'only Linux identifies the process');
      await run('start -d --topic a');
      const { pid = 0, startedAt = null } = readState(at('data'))?.owner ?? {};
      fs.cpSync(at('data'), at('backup'), { recursive: true });
      const backupFiles = readFiles('backup');

      // The pause keeps the broker from noticing the change before `stop` does.
      process.kill(pid, 'SIGSTOP');
      fs.renameSync(at('data'), at('old'));
      fs.renameSync(at('backup'), at('data'));
      const stop = isStopped ? runCommand(['stop'], {}, at('')) : undefined;
      await new Promise((resolve) => stop?.process.stderr?.once('data', resolve) ?? resolve(undefined));
      process.kill(pid, 'SIGCONT');

      if (stop !== undefined) expect((await stop.ended).stdout).to.match(/^Stopped the broker/);
      await until('the end of the broker', () => !isProcessRunning(pid, startedAt));
      expect(readFiles('data')).to.deep.equal(backupFiles);
    });

  it('that fails its shutdown is not called cleanly stopped, and its log goes on after a renaming', async () => {
    await run('start -d');
    fs.renameSync(at('data/blumfeld.log'), at('data/blumfeld.log.1'));
    write('data/.kafka_cleanshutdown.tmp/obstacle');

    expect((await run('stop', 1)).stderr).to.include('has ended without a clean shutdown');
    expect(read('data/blumfeld.log')).to.include('has failed with exit code 1');
    expect((await run('status', 3)).stdout).to.include('ended without a clean shutdown');
  });

  for (const [command, folder] of [
    ['start', 'data'],
    ['cluster --brokers 1', 'cluster/broker-1'],
  ] as const)
    it(`of stop --delete saves nothing first: ${command}`, async function () {
      needs(this, 'hard links to open files', process.platform !== 'win32');
      await run(`${command} -d --topic a`);
      // A clean shutdown writes its marker under this name first.
      write('witness', '');
      fs.linkSync(at('witness'), at(`${folder}/.kafka_cleanshutdown.tmp`));

      expect((await run('stop --delete')).stdout).to.match(/^Stopped .*\nDeleted the data in \S+\n$/);
      expect(read('witness')).to.equal('');
    });

  it('of the folder in which it has started still has its threads', async function () {
    needs(this, 'the removal of a folder in use', process.platform !== 'win32');
    fs.mkdirSync(at('branch'));
    const args = ['start', '-d', '--port', '0', '--no-control', '--data-dir', '../data', '--topic', 'a'];
    const { stdout } = await runCommand(args, { TMPDIR: at('') }, at('branch')).ended;
    fs.rmdirSync(at('branch'));

    // A thread validates a batch that is this large.
    const producer = client(/ready on (\S+?:\d+)/.exec(stdout)?.[1] ?? '').producer({ retry: { retries: 0 } });
    const messages = Array.from({ length: 200 }, () => ({ value: 'x'.repeat(100_000) }));
    await producer.connect();
    const sending = producer.send({ topic: 'a', compression: CompressionTypes.GZIP, messages });
    const [result] = await sending.finally(() => producer.disconnect());
    expect(result?.baseOffset).to.equal('0');
  });

  it('by a failed first start may be a cluster with a formatted broker, but no controller', async () => {
    write('cluster/broker-1/meta.properties', 'version=1\nnode.id=1\ncluster.id=AAAAAAAAAAAAAAAAAAAABQ\n');
    write('cluster/broker-1/__cluster_metadata-0/00000000000000000000.log', '');
    await run('cluster --brokers 1');

    fs.rmSync(at('cluster/controller'), { recursive: true });
    expect((await run('cluster --brokers 1', 1)).stderr).to.include('holds brokers without their controller');
  });

  it('to a full disk is deleted', async function () {
    const canMount =
      process.platform === 'linux' && spawnSync('unshare', ['-rm', 'mount', '-t', 'tmpfs', 'x', at('')]).status === 0;
    needs(this, 'a mount namespace', canMount);
    await (await Broker.start({ port: 0, dataDir: at('data') })).stop();
    fs.mkdirSync(at('disk'));

    const script = `mount -t tmpfs -o size=1m x disk && cp -r data disk && cd disk || exit
      cat /dev/zero > filler 2> /dev/null; "$@" stop --delete && ls`;
    const result = spawnSync('unshare', ['-rm', 'sh', '-c', script, 'sh', process.execPath, MAIN], { cwd: at('') });
    expect(`${result.stdout.toString()}${result.stderr.toString()}`).to.match(/^Deleted the data in \S+\nfiller\n$/);
  });

  it('is still stopping for other commands while its data is deleted', async () => {
    await run('start');
    const deletion = deleteData([at('data')]);
    // The deletion first waits when it removes a file, and writes its state before that.
    while (!fs.existsSync(at('data/blumfeld.state')) && fs.existsSync(at('data'))) await setImmediate();
    const status = spawnSync(process.execPath, [MAIN, 'status'], { cwd: at(''), encoding: 'utf8' });
    await deletion;
    expect(status.stdout).to.match(/^The broker is stopping/);
  });

  it('is named in a command that cmd.exe reads', () => {
    const args = ['blumfeld', 'stop', '--data-dir', "C:\\Ann's data"];
    expect(formatLocalCommand(args, 'win32')).to.equal(`blumfeld stop --data-dir "C:\\Ann's data"`);
  });
});
