/**
 * Random commands among two projects and two remote clusters change only the cluster that their user has selected. Each command
 * leaves a mark of its own, which the test searches in the files of all clusters. The commands run in a network namespace, where
 * a wrong one cannot reach anybody's broker on port 9092.
 */
import { execFile, execFileSync } from 'node:child_process';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { expect } from 'chai';
import { SeededRandom } from '../sim/seeded-random.ts';
import { MAIN } from '../support/child-broker.ts';
import { useProjectFolder } from '../support/project-folder.ts';
import { seedOfRun } from '../support/seed.ts';
import { needs } from '../support/skips.ts';
import { canCreateMachines, createTwoMachines, type TwoMachines } from '../support/two-machines.ts';

const SEED = seedOfRun(process.env);
const COMMAND_COUNT = process.env['THOROUGH'] === undefined ? 40 : 400;

/** `tunnel` advertises the address of `shop`. */
const PORTS = { shop: 9092, billing: 9094, remote: 19093, tunnel: 19092 };
type Name = keyof typeof PORTS;
type Project = 'shop' | 'billing';
const NAMES = Object.keys(PORTS) as Name[];
const PROJECTS: readonly Project[] = ['shop', 'billing'];

/** `old` has the data of a stopped broker of release 1.6.0. */
const OWNER_BY_FOLDER = { shop: 'shop', 'shop/src': 'shop', billing: 'billing', old: 'old', empty: undefined } as const;
type Folder = keyof typeof OWNER_BY_FOLDER;

const CHANGES = [
  'produce orders MARK',
  'topic create MARK',
  'group reset MARK --topic orders --to beginning',
  'config set group MARK consumer.session.timeout.ms=50000',
  'schema register MARK SCHEMA',
];

interface Case {
  readonly folder: Folder;
  readonly flag: { readonly name: 'bootstrap-server' | 'command-config' | 'project'; readonly cluster: Name } | undefined;
  readonly shell: Name | undefined;
  readonly configVariable: Name | undefined;
}

/** The rules of the manual. Undefined if the user has selected no cluster, or two. */
function findSelected({ folder, flag, shell, configVariable }: Case): Name | undefined {
  const owner = OWNER_BY_FOLDER[folder];
  const variable = shell ?? configVariable;
  if (flag !== undefined) return flag.name === 'project' && variable !== undefined ? undefined : flag.cluster;
  if (variable === undefined) return owner === 'old' ? undefined : (owner ?? 'shop');
  if (variable !== (configVariable ?? variable)) return undefined;

  const isOfOtherProject = PROJECTS.some((project) => project === variable && project !== owner);
  return owner !== undefined && isOfOtherProject ? undefined : variable;
}

describe(`random commands among projects and remote clusters (SEED=${SEED})`, function () {
  this.timeout(900_000);
  const { at, write } = useProjectFolder();
  let machines: TwoMachines | undefined;
  before(async function () {
    needs(this, 'unshare, nsenter, ip and the right to create namespaces', canCreateMachines());
    machines = await createTwoMachines();
  });
  after(() => machines?.close());

  function run(folder: string, line: string, variables = {}) {
    const [program = '', ...args] = [...(machines?.onServer ?? []), process.execPath, MAIN, ...line.split(' ')];
    const env = { PATH: process.env['PATH'], TMPDIR: at(''), ...variables };
    return new Promise<{ code: unknown; stdout: string; stderr: string }>((resolveEnd) => {
      execFile(program, args, { cwd: at(folder), env }, (error, stdout, stderr) =>
        resolveEnd({ code: error?.code ?? 0, stdout, stderr }),
      );
    });
  }

  async function runWell(folder: string, line: string): Promise<string> {
    const { code, stdout, stderr } = await run(folder, line);
    expect(code, `${folder}: ${line}: ${stderr}`).to.equal(0);
    return stdout;
  }

  const hasMark = (name: Name, mark: string): boolean =>
    globSync('*/*/*.log', { cwd: at(name) }).some((path) => readFileSync(join(at(name), path)).includes(mark));

  /** Returns the variables of `status --env` for each cluster. */
  async function startClusters(): Promise<Map<Name, object>> {
    for (const folder of [...NAMES, 'old', 'empty']) write(`${folder}/.git/config`);
    write('shop/src/.keep');
    write('order.avsc', '"string"');
    execFileSync('tar', ['xzf', resolve('test/fixtures/released-1.6.0.tar.gz'), '-C', at('old'), './data']);

    const shells = new Map<Name, object>();
    for (const name of NAMES) {
      const port = PORTS[name];
      write(`${name}.properties`, `bootstrap.servers=localhost:${port}`);
      if (name === 'shop' || name === 'billing') {
        write(`${name}/blumfeld.json`, JSON.stringify({ port, control: false, topics: { orders: 1 } }));
        await runWell(name, 'start -d');
        shells.set(name, parseEnv(await runWell(name, 'status --env')));
        continue;
      }

      // With another temporary folder, these look like brokers of another machine.
      const advertised = `advertised.listeners=PLAINTEXT://localhost:${name === 'tunnel' ? PORTS.shop : port}`;
      const line = `start -d --no-control --port ${port} --topic orders --override ${advertised}`;
      expect((await run(name, line, { TMPDIR: at(name) })).code).to.equal(0);
      shells.set(name, { KAFKA_BOOTSTRAP_SERVERS: `localhost:${port}` });
    }
    return shells;
  }

  it('change only the selected cluster, and do change it if it runs', async () => {
    const random = new SeededRandom(SEED);
    const maybe = <T>(oneIn: number, value: T): T | undefined => (random.oneIn(oneIn) ? value : undefined);
    const shells = await startClusters();
    const stopped = new Set<Name>();

    for (let index = 0; index < COMMAND_COUNT; index++) {
      const toggled = maybe(6, random.pick(PROJECTS));
      if (toggled !== undefined && stopped.delete(toggled)) {
        await runWell(toggled, random.pick(['start -d', 'start -d --data-dir other']));
      } else if (toggled !== undefined) {
        await runWell(toggled, 'stop');
        stopped.add(toggled);
        expect(['data', 'other'].filter((name) => existsSync(at(`${toggled}/${name}/blumfeld.state`)))).to.deep.equal([]);
      }

      const flagName = random.pick(['bootstrap-server', 'command-config', 'project'] as const);
      const testCase: Case = {
        folder: random.pick(Object.keys(OWNER_BY_FOLDER) as Folder[]),
        flag: maybe(3, { name: flagName, cluster: random.pick<Name>(flagName === 'project' ? PROJECTS : NAMES) }),
        shell: maybe(2, random.pick(NAMES)),
        configVariable: maybe(5, random.pick(NAMES)),
      };
      const selected = findSelected(testCase);
      // The command would wait for minutes at the advertised address.
      if (selected === 'tunnel' && stopped.has('shop')) continue;

      const { folder, flag, shell, configVariable } = testCase;
      const flagValue =
        flag &&
        {
          'bootstrap-server': `localhost:${PORTS[flag.cluster]}`,
          'command-config': at(`${flag.cluster}.properties`),
          project: at(`${flag.cluster}/blumfeld.json`),
        }[flag.name];
      const mark = `mark-${index}-end`;
      const change = random.pick(CHANGES).replace('MARK', mark).replace('SCHEMA', at('order.avsc'));
      const line = flag === undefined ? change : `${change} --${flag.name} ${flagValue}`;

      const { code, stderr } = await run(folder, line, {
        ...(shell && shells.get(shell)),
        ...(configVariable && { BLUMFELD_COMMAND_CONFIG: at(`${configVariable}.properties`) }),
      });
      const changed = NAMES.filter((name) => hasMark(name, mark));

      const story = `${line} with ${JSON.stringify(testCase)}, stopped: ${[...stopped].join()}: ${stderr}`;
      if (selected === 'tunnel') {
        // What the bootstrap server answers itself may succeed.
        expect(
          changed.filter((name) => name !== selected),
          story,
        ).to.deep.equal([]);
      } else {
        const isPossible = selected !== undefined && !stopped.has(selected);
        expect({ changed, hasSucceeded: code === 0 }, story).to.deep.equal({
          changed: isPossible ? [selected] : [],
          hasSucceeded: isPossible,
        });
      }
    }
  });
});
