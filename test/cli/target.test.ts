/** Where a command goes, and with whose login. The brokers are only their state files, and nothing connects. */
import { statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { mock } from 'node:test';
import { expect } from 'chai';
import { computeOptionChecksum } from '../../src/cli/background/option-checksum.ts';
import { describeVariablesInUse, findTarget, readCopySource, type TargetRequest } from '../../src/cli/client/target.ts';
import { describeCurrentProcess } from '../../src/world/node/node-claimant.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import { useProjectFolder } from '../support/project-folder.ts';

const TEMPORARY_VARIABLE = process.platform === 'win32' ? 'TEMP' : 'TMPDIR';
const NO_FLAGS = { servers: undefined, file: undefined };
const WITH_SCHEMAS = { registry: { address: undefined, caFile: undefined } };
const LOGIN = {
  KAFKA_SECURITY_PROTOCOL: 'SASL_PLAINTEXT',
  KAFKA_SASL_MECHANISM: 'PLAIN',
  KAFKA_SASL_USERNAME: 'of-variable',
  KAFKA_SASL_PASSWORD: 'secret',
};
const named = (servers: string, more = {}) => ({ KAFKA_BOOTSTRAP_SERVERS: servers, ...more });

describe('The target', () => {
  const cleanUps: (() => void)[] = [];
  afterEach(() => {
    for (const cleanUp of cleanUps.splice(0)) cleanUp();
  });

  const { at, write } = useProjectFolder();
  let warnings: string[];
  beforeEach(() => {
    const formerFolder = process.cwd();
    const formerTemporaryFolder = tmpdir();
    write('own/.git/config');
    process.chdir(at('own'));
    process.env[TEMPORARY_VARIABLE] = at('');
    warnings = [];
    mock.method(process.stderr, 'write', (text: string) => warnings.push(text) > 0);

    cleanUps.push(() => {
      mock.reset();
      process.env[TEMPORARY_VARIABLE] = formerTemporaryFolder;
      process.chdir(formerFolder);
    });
  });

  async function pretendBroker(folder: string, port: number, password?: string) {
    const dataDir = at(`${folder}/data`);
    write(`${folder}/blumfeld.json`, JSON.stringify(password ? { users: { own: 'right' } } : {}));
    write(`${folder}/data/.lock`, '');
    cleanUps.push(await new NodeFiles().lock(`${dataDir}/.lock`).then((unlock) => unlock ?? expect.fail('no lock')));

    const owner = describeCurrentProcess();
    const bootstrapServers = `localhost:${port}`;
    const ready = {
      options: password ? { '--user own': computeOptionChecksum(password) } : {},
      addresses: { bootstrapServers, schemaRegistryUrl: `http://localhost:${port + 1}` },
      connection: { bootstrapServers, securityProtocol: password ? 'SASL_PLAINTEXT' : 'PLAINTEXT' },
      message: { projectFile: at(`${folder}/blumfeld.json`) },
    };
    const state = { kind: 'broker', phase: 'ready', owner, dataDirs: [dataDir], directoryInode: statSync(dataDir).ino, ready };
    write(`${folder}/data/blumfeld.state`, `${JSON.stringify(state)}\n`);
    write(`blumfeld-broker-${port}`, JSON.stringify({ owner, dataDir, folder: at(folder) }));
  }

  const find = (request: Partial<TargetRequest>, variables = {}) => findTarget({ ...NO_FLAGS, ...request }, variables);
  const findLogin = async (request: Partial<TargetRequest>, variables: object) =>
    (await find(request, variables)).loginOrigin?.kind;

  it('is named by the flag, the file, the variable, the folder or the default, in this order', async () => {
    const findOrigin = async (request: Partial<TargetRequest>, variables = {}) => {
      const { config, clusterOrigin, dataDir } = await find(request, variables);
      return [config.brokers[0]?.port, clusterOrigin.kind, dataDir];
    };
    expect(await findOrigin({})).to.deep.equal([9092, 'default', undefined]);

    await pretendBroker('own', 10);
    write('client', 'bootstrap.servers=b:2');
    const file = at('client');
    expect(await findOrigin({ servers: 'a:1', file }, named('c:3'))).to.deep.equal([1, 'flag', undefined]);
    expect(await findOrigin({ file }, named('c:3'))).to.deep.equal([2, 'file', undefined]);
    expect(await findOrigin({}, named('c:3'))).to.deep.equal([3, 'variable', undefined]);
    expect(await findOrigin({}, named('localhost:10'))).to.deep.equal([10, 'variable', at('own/data')]);
    expect(await findOrigin({})).to.deep.equal([10, 'folder', at('own/data')]);
  });

  it('is no other broker while that of the folder is stopped, unless the command overlooks that', async () => {
    write('own/data/meta.properties', 'version=1\nnode.id=1\ncluster.id=4L6g3nShT-eMCtK--X86sw');
    expect((await find({})).config.allowedClusters?.ids).to.deep.equal(['4L6g3nShT-eMCtK--X86sw']);

    write('own/blumfeld.json', '{}');
    expect(await find({}).catch(String)).to.include('is stopped');
    expect((await find({ overlooksStoppedBroker: true })).config).not.to.have.property('allowedClusters');
  });

  it('needs no cluster for a command that has a registry', async () => {
    await pretendBroker('other', 20);
    write('own/blumfeld.json', '{}');
    const request = { ...WITH_SCHEMAS, makesChanges: true, usesCluster: (hasRegistry: boolean) => !hasRegistry };
    const registry = { BLUMFELD_SCHEMA_REGISTRY: 'http://registry' };

    expect(await find(request).catch(String)).to.include('is stopped');
    for (const [project, variables] of [
      [undefined, registry],
      [undefined, named('localhost:20', registry)],
      ['blumfeld.json', named('a:1', registry)],
    ] as const)
      expect((await find({ ...request, project }, variables)).registry?.client.address).to.equal('http://registry');
  });

  it('is not named by both --project and a variable', async () => {
    await pretendBroker('own', 10);
    expect(await find({ project: 'blumfeld.json' }, named('a:1')).catch(String)).to.include(
      'while a variable or --command-config names a:1',
    );
    expect((await find({ project: 'none' }, named('a:1'))).clusterOrigin.kind).to.equal('variable');
    expect((await find({ project: 'blumfeld.json' })).clusterOrigin.kind).to.equal('folder');
  });

  it('has no registry for a command without schemas, or for the port that opens that of a broker', async () => {
    const findAddress = async (request: object, address: string) =>
      (await find(request, { BLUMFELD_SCHEMA_REGISTRY: address })).registry?.client.address;
    expect(await findAddress(WITH_SCHEMAS, 'http://registry')).to.equal('http://registry');
    expect(await findAddress(WITH_SCHEMAS, '8081')).to.equal(undefined);
    expect(await findAddress({}, 'http://registry')).to.equal(undefined);
  });

  it("takes a registry's CA from its variable, unless that is empty", async () => {
    const findWithCa = (caFile: string) =>
      find(WITH_SCHEMAS, { BLUMFELD_SCHEMA_REGISTRY: 'https://registry', BLUMFELD_SCHEMA_REGISTRY_CA: caFile });
    expect(await findWithCa('missing.pem').catch(String)).to.include('missing.pem');
    expect((await findWithCa('')).registry?.client.address).to.equal('https://registry');
  });

  it('gets the login of the variables only at their addresses', async () => {
    const logins = ['a:1', 'b:2,a:1', 'a:2', 'a:1,c:3'].map((servers) => findLogin({ servers }, named('A:1, b:2', LOGIN)));
    expect(await Promise.all(logins)).to.deep.equal(['variable', 'variable', undefined, undefined]);
    expect(await findLogin({}, named('PLAINTEXT://a:1', LOGIN))).to.equal('variable');
  });

  it("prefers the login of the folder's broker, but sends it to no other address", async () => {
    await pretendBroker('own', 10, 'right');
    expect(await findLogin({}, named('localhost:10', LOGIN))).to.equal('folder');
    expect(await findLogin({}, named('localhost:10,other:1'))).to.equal(undefined);
  });

  it("gets the login of the variables if that of the folder's broker is unknown", async () => {
    await pretendBroker('own', 10, 'changed');
    expect(await findLogin({}, named('localhost:10', LOGIN))).to.equal('variable');
    expect(await find({}, named('localhost:10')).catch(String)).to.include('asks for a login');
  });

  it("is not changed if only variables name it, and it is another folder's", async () => {
    await pretendBroker('own', 10);
    await pretendBroker('other', 20);
    const change = (variables: object, request = {}) =>
      find({ ...WITH_SCHEMAS, makesChanges: true, ...request }, variables).then(({ dataDir }) => dataDir ?? 'elsewhere', String);
    const registry = (port: number) => ({ BLUMFELD_SCHEMA_REGISTRY: `http://localhost:${port}` });

    expect(await change(named('localhost:20'))).to.match(/confirm it with --bootstrap-server localhost:20$/);
    expect(await change(named('localhost:10', registry(21)))).to.match(/confirm it with --schema-registry \S+:21$/);
    expect(await change(named('localhost:20', registry(21)))).to.include('confirm both with');
    expect(await change(named('localhost:10', registry(11)))).to.equal(at('own/data'));
    expect(await change(named('localhost:20', registry(11)), { servers: 'localhost:20' })).to.equal('elsewhere');
    expect(warnings).to.deep.equal([]);

    expect(await change(named('localhost:20'), { makesChanges: false })).to.equal('elsewhere');
    expect(warnings.join()).to.include(`belongs to ${at('other')}`);
  });

  it('of a copy is not its source', () => {
    const variables = { BLUMFELD_COMMAND_CONFIG: 'missing', BLUMFELD_SCHEMA_REGISTRY: 'http://registry' };
    const source = readCopySource({ ...NO_FLAGS, ...WITH_SCHEMAS, servers: 'a:1' }, named('a:1', { ...LOGIN, ...variables }));
    expect(source).to.include({ registry: undefined, loginOrigin: undefined, file: undefined });
  });

  it('says what a failed connection has taken from variables', async () => {
    write('client', 'bootstrap.servers=a:1');
    const target = await find({ file: at('client') });
    const variable = (name: string) => ({ kind: 'variable', name }) as const;
    const folder = { kind: 'folder', name: 'data' } as const;

    expect(describeVariablesInUse({ ...target, loginOrigin: folder, caOrigin: folder })).to.equal(undefined);
    expect(describeVariablesInUse({ ...target, loginOrigin: variable('A'), caOrigin: variable('B') })).to.equal(
      'The connection has used the login of A and the CA of B',
    );
    expect(describeVariablesInUse(await find({}, { BLUMFELD_COMMAND_CONFIG: at('client') }))).to.equal(
      `The connection has used ${at('client')}, which BLUMFELD_COMMAND_CONFIG names`,
    );
  });
});
