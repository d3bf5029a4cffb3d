/** Goes through all options and all sources: each value arrives, or is refused by its name. */
import { isDeepStrictEqual } from 'node:util';
import { expect } from 'chai';
import { toClusterOptions } from '../../src/cli/cluster/options.ts';
import { parseArguments } from '../../src/cli/framework/arguments.ts';
import { describeProject } from '../../src/cli/project/description.ts';
import { toRunOptions } from '../../src/cli/run/options.ts';
import { createOptionFlags } from '../../src/cli/start/described-command.ts';
import { toStartOptions } from '../../src/cli/start/options.ts';
import type { CommandName } from '../../src/library/description/declaration.ts';
import {
  type Description,
  getFlagName,
  listOptions,
  type OptionName,
  readFlags,
} from '../../src/library/description/description.ts';
import { parseBrokerOptions } from '../../src/library/options.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import { useProjectFolder } from '../support/project-folder.ts';

interface Sample {
  /** The text of the flag or the variable. Undefined for a switch. */
  readonly text?: string;
  /** What a program or the top of the file gives. */
  readonly given: unknown;
  /** What the description has. Default: `given`. */
  readonly value?: unknown;
  /** The commands themselves read it from the description. */
  readonly isForCommand?: boolean;
}

const SWITCH = { given: true };
const OWN_SWITCH = { given: true, isForCommand: true };
const same = (given: string | number): Sample => ({ text: `${given}`, given });
const own = (text: string): Sample => ({ text, given: text, isForCommand: true });
const act = (): void => undefined;
const LEADER = { scale: 2, delays: new Set(['leader']) };
const USUAL = 'topics configs leader election loading producer-ids markers high-watermark offsets rebalance partitions'.split(
  ' ',
);

/** The compiler asks for a sample of each new option. `@` stands for the project's folder. */
const SAMPLES: Record<OptionName, Sample> = {
  detach: OWN_SWITCH,
  port: same(1234),
  host: same('127.0.0.2'),
  dataDir: same('@own'),
  temporary: SWITCH,
  brokers: { ...same(2), isForCommand: true },
  controllers: { ...same(3), isForCommand: true },
  topics: { text: 'a:2', given: { a: 2 }, value: [{ name: 'a', partitions: 2, replicationFactor: -1, configs: {} }] },
  settings: { text: 'num.partitions=2', given: { 'num.partitions': 2 }, value: [['num.partitions', '2']] },
  properties: { text: 'num.partitions=2', given: {}, value: [['num.partitions', '2']] },
  like: same('kafka:3.9'),
  kafkaDefaults: SWITCH,
  tls: same('auto'),
  users: { text: 'ann:a:b', given: { ann: 'a:b' }, value: [['ann', 'a:b']] },
  forContainers: same('kafka:29092'),
  worstCase: { ...same('2,leader'), value: LEADER },
  worstCaseScale: { ...same(2), value: { scale: 2, delays: new Set(USUAL) } },
  requests: SWITCH,
  logLevel: same('info'),
  control: { ...same(1235), value: { port: 1235 } },
  noControl: SWITCH,
  controlHosts: { ...same('name'), value: ['name'] },
  controlToken: own('0123456789abcdef'),
  schemaRegistry: same(1236),
  schemaRegistryCa: same('ca.pem'),
  schemas: { text: 'a=@a.avsc', given: { a: '@a.avsc' }, value: [['a', '@a.avsc']] },
  clusterId: same('MkU3OEVBNTcwNTJENDM2Qk'),
  stopAtEof: OWN_SWITCH,
  readyFile: own('ready'),
  inContainer: SWITCH,
  published: same('name:1'),
  writeSettings: own('out'),
  forApacheKafka: OWN_SWITCH,
  env: { ...same('KAFKA_BROKERS'), value: ['KAFKA_BROKERS'] },
  report: own('@report.json'),
  testcontainers: same('image'),
  testOnly: { ...own('a-*'), value: ['a-*'] },
  testName: { ...own('a=b'), value: ['a=b'] },
  principal: { ...own('ann'), value: 'User:ann' },
  clock: same('virtual'),
  world: { given: { random: {} } },
  log: { given: { error: act, warn: act, info: act, debug: act } },
  onFatal: { given: act },
  onTransactionStep: { given: act },
};

const COMMANDS = ['start', 'cluster', 'run', 'check', 'prove'] as const;

/** From the manual: what the commands for tests take from the top of the file. */
const FOR_PROVE = ['topics', 'schemas', 'settings', 'like', 'tls', 'users', 'kafkaDefaults'];
const TOP_KEYS: Partial<Record<CommandName, string[]>> = {
  prove: FOR_PROVE,
  check: [...FOR_PROVE, 'brokers'],
  run: [...FOR_PROVE, 'brokers', 'worstCase'],
};

describe('each option', () => {
  const { at, write } = useProjectFolder();
  beforeEach(() => write('a.avsc', '"string"'));

  function fillIn<T>(value: T, folder: string): T {
    const text = typeof value === 'function' ? '' : (JSON.stringify(value) ?? '');
    return text.includes('@') ? (JSON.parse(text.replaceAll('@', JSON.stringify(folder).slice(1, -1))) as T) : value;
  }
  const absolute = <T>(value: T): T => fillIn(value, at('_').slice(0, -1));

  function describeLine(command: CommandName, content: object, words: string[] = [], environment = {}): Description {
    write('blumfeld.json', JSON.stringify(fillIn(content, '')));
    const machine = { environment, files: new NodeFiles(), warn: act };
    const { givenFlags } = parseArguments(command, { usage: '', description: '', flags: createOptionFlags(command) }, words);
    return describeProject(at('blumfeld.json'), command, readFlags(command, givenFlags, machine), machine);
  }

  /** What the brokers of the command start from. */
  async function derive(command: CommandName, description: Description): Promise<object> {
    if (command === 'cluster') return { ...(await toClusterOptions(description)), compared: undefined };
    if (command === 'start') return { ...toStartOptions(description, [], {}), description: undefined, clock: undefined };

    const options = toRunOptions(command, description, ['true'], {});
    return { ...options, broker: { ...options.broker, description: undefined } };
  }

  for (const [option, { takers, flag, variable, variableTakers, validator, file, section }] of listOptions()) {
    const { text, given, value = given, isForCommand } = SAMPLES[option];
    const flagName = getFlagName(option);
    const sectionKey = flagName.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());

    async function expectArrival(command: CommandName, description: Description, origin: string): Promise<void> {
      expect(description.values[option], command).to.deep.equal(absolute(value));
      expect(description.entries.map((entry) => entry.origin.name).join()).to.include(origin);
      if (isForCommand) return;

      const isPlain = isDeepStrictEqual(await derive(command, description), await derive(command, describeLine(command, {})));
      expect(isPlain, `${command} starts as without it`).to.equal(false);
    }

    it(`${option} arrives from each source that may have it, and the others refuse it`, async () => {
      for (const command of COMMANDS) {
        const isTaken = takers.includes(command);
        const fromFlag = () =>
          describeLine(command, {}, [text === undefined ? `--${flagName}` : `--${flagName}=${absolute(text)}`]);
        if (flag && isTaken) await expectArrival(command, fromFlag(), `--${flagName}`);
        else expect(fromFlag).to.throw(`--${flagName}`);

        if (variable && (variableTakers ?? takers).includes(command)) {
          await expectArrival(command, describeLine(command, {}, [], { [variable]: text }), variable);
        }

        const fromTop = () => describeLine(command, { [option]: typeof given === 'function' ? '' : given });
        if (!file) expect(fromTop).to.throw(`: ${option}: `);
        else if (TOP_KEYS[command]?.includes(option) ?? true) await expectArrival(command, fromTop(), 'in blumfeld.json');
        else expect(fromTop().entries, command).to.deep.equal([]);

        if (command !== 'run' && command !== 'check') continue;
        const fromSection = () =>
          describeLine(command, { [command]: { [sectionKey]: section === 'number' ? given : (text ?? true) } });
        if (section && isTaken) await expectArrival(command, fromSection(), `${command}.${sectionKey} in blumfeld.json`);
        else expect(fromSection).to.throw(`${command}.${sectionKey}: `);
      }

      for (const taker of ['Broker.start', 'Cluster.start'] as const) {
        const fromProgram = () => parseBrokerOptions({ [option]: absolute(given) }, taker);
        if (!validator || !takers.includes(taker)) {
          expect(fromProgram).to.throw(`${taker} has no option ${option}`);
          continue;
        }

        const { description, ...options } = fromProgram();
        const { description: _plain, ...plainOptions } = parseBrokerOptions({}, taker);
        expect(description.values[option]).to.deep.equal(absolute(value));
        if (!isForCommand) expect(options, taker).to.not.deep.equal(plainOptions);
      }
    });

    if (section === undefined) continue;
    it(`${option} is turned off by false in a section, or refuses that`, () => {
      const content = { ...(file && { [option]: given }), run: {}, check: { [sectionKey]: false } };
      if (takers.includes('run')) content.run = { [sectionKey]: section === 'number' ? given : (text ?? true) };

      if (text !== undefined && !flag?.isValueOptional) {
        expect(() => describeLine('check', content)).to.throw(`check.${sectionKey}: write a`);
        return;
      }
      expect(describeLine('check', content).values[option]).to.equal(undefined);
    });
  }

  for (const option of ['control', 'schemaRegistry', 'worstCase', 'forContainers']) {
    it(`${option} is off with false at the top of the file, also in a container`, async () => {
      const description = describeLine('start', { [option]: false }, ['--in-container']);
      expect(await derive('start', description)).to.not.have.property(option);
    });
  }

  it('comes from a flag before a variable, a section and the top of the file', () => {
    const content = { like: 'kafka:3.5', run: { like: 'kafka:3.6' }, check: { like: 'kafka:3.7' } };
    const variables = { BLUMFELD_LIKE: 'kafka:3.8' };
    const descriptions = [
      describeLine('start', content),
      describeLine('run', content),
      describeLine('check', content),
      describeLine('check', content, [], variables),
      describeLine('check', content, ['--like', 'kafka:3.9'], variables),
    ];
    expect(descriptions.map(({ values }) => values.like?.slice(6))).to.deep.equal(['3.5', '3.6', '3.7', '3.8', '3.9']);
  });
});
