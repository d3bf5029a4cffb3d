/** Profiles in commands that start brokers in several processes. */
import { dirname } from 'node:path';
import { expect } from 'chai';
import { MAIN, runCommand } from '../support/child-broker.ts';
import { profileWriter } from '../support/profiles.ts';

describe('A profile in several processes', function () {
  this.timeout(120_000);
  const writeProfile = profileWriter();

  it('has each warning once in a run whose command starts its own broker', async () => {
    const library = JSON.stringify(`${dirname(MAIN)}/broker.cjs`);
    const script = `require(${library}).Broker.start({ port: 0, like: process.env.BLUMFELD_LIKE }).then((broker) => broker.stop())`;
    const { code, stderr } = await runCommand([
      'run',
      '--like',
      writeProfile({ brokers: 3 }),
      '--',
      process.execPath,
      '-e',
      script,
    ]).ended;
    expect([code, stderr.match(/a replication factor up to 3/g)?.length], stderr).to.deep.equal([0, 1]);
  });

  it('gives the unused partitions of a temporary cluster no folders', async () => {
    const profilePath = writeProfile({ topics: { idle: 1, written: 1 } });
    const folder = dirname(profilePath);
    const script = `child_process.execFileSync(process.execPath, [${JSON.stringify(MAIN)}, 'produce', 'written', 'value']);
      fs.readdirSync(os.tmpdir(), { recursive: true }).join()`;
    const args = ['run', '--brokers', '2', '--like', profilePath, '--', process.execPath, '-p', script];
    const { stdout, stderr } = await runCommand(args, { TMPDIR: folder, TEMP: folder }).ended;
    expect(stdout, stderr).to.include('written-0').and.not.to.include('idle-0');
  });
});
