/** What a start stores for the guard of the next one: each protection's input, with its place. */
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { parseArguments } from '../../src/cli/framework/arguments.ts';
import { describeProject } from '../../src/cli/project/description.ts';
import { describeArguments } from '../../src/cli/start/described-command.ts';
import { toStartOptions } from '../../src/cli/start/options.ts';
import { START_COMMAND } from '../../src/cli/start/start.ts';
import { readFlags } from '../../src/library/description/description.ts';
import { describeStart } from '../../src/library/description/last-start.ts';
import { withLoadedClusterProfile } from '../../src/library/like-option.ts';
import { parseBrokerOptions } from '../../src/library/options.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import { useProjectFolder } from '../support/project-folder.ts';

const DAY = { name: 'log.retention.ms', value: '86400000' };
const DAY_LINE = 'log.retention.ms=86400000';

describe('The record of a start', () => {
  const { at, write } = useProjectFolder();

  async function record(words: string[], project?: object, environment = {}) {
    const args = parseArguments('start', START_COMMAND, words);
    const machine = { environment, files: new NodeFiles(), warn: () => undefined };
    write('blumfeld.json', JSON.stringify(project ?? {}));
    const description = project
      ? describeProject(at('blumfeld.json'), 'start', readFlags('start', args.givenFlags, machine), machine)
      : describeArguments('start', args, environment);

    const options = await withLoadedClusterProfile(toStartOptions(description, args.positionals, environment));
    return JSON.parse(JSON.stringify(describeStart(options, args.positionals[0]))) as ReturnType<typeof describeStart>;
  }

  it('has the flags that change the broker, and only the inputs of protections', async () => {
    const words = ['--data-dir', at('data'), '--host', '127.0.0.2', '--override', 'num.partitions=2', '--override', DAY_LINE];
    const { flags, inputs } = await record(words, { port: 1 });
    expect(flags).to.include(`--override ${DAY_LINE}`).and.include('--host 127.0.0.2');
    expect(flags.join()).not.to.match(/--data-dir|--port/);
    expect(inputs).to.deep.equal([DAY]);
  });

  it('has no listener that is a default, or that --host has only moved', async () => {
    expect(describeStart(parseBrokerOptions({})).inputs).to.deep.equal([]);

    const { inputs } = await record(['--host', '127.0.0.2'], undefined, { KAFKA_LISTENERS: 'PLAINTEXT://:1' });
    expect(inputs).to.deep.equal([{ name: 'listeners', value: 'PLAINTEXT://:1', variable: 'KAFKA_LISTENERS' }]);
  });

  it('has the levels of --user and --tls, and says which of them the file has', async () => {
    const { levels, inputs } = await record(['--tls', 'auto'], { users: { ann: 'secret' } });
    expect(levels).to.include({ login: 2, tls: 2 });
    expect(inputs).to.have.deep.members([
      { name: '--user', value: '', file: at('blumfeld.json') },
      { name: '--tls', value: '' },
    ]);
  });

  it('names the file of a setting', async () => {
    write('server.properties', DAY_LINE);
    const ofProperties = await record([at('server.properties')]);
    expect(ofProperties).to.deep.include({
      files: [at('server.properties')],
      inputs: [{ ...DAY, file: at('server.properties') }],
    });

    const { inputs } = await record([], { settings: { [DAY.name]: DAY.value } });
    expect(inputs).to.not.be.empty;
    for (const input of inputs) expect(input).to.deep.equal({ ...DAY, file: at('blumfeld.json') });
  });

  it("counts a profile's setting as one of the file that names the profile", async () => {
    const profile = JSON.parse(readFileSync('test/fixtures/profiles/version-1.json', 'utf8')) as object;
    write('profile.json', JSON.stringify({ ...profile, settings: { [DAY.name]: DAY.value } }));

    for (const [start, files, file] of [
      [await record(['--like', at('profile.json')], {}), [at('profile.json')], at('profile.json')],
      [await record([], { like: 'profile.json' }), [], at('blumfeld.json')],
    ] as const) {
      expect(start.files).to.deep.equal(files);
      expect(start.inputs).to.deep.include({ ...DAY, file });
    }
  });
});
