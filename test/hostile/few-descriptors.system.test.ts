/** Sends every API and every operation of the control interface to a broker with many partitions and few resources. */
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { HANDLERS } from '../../src/api/table.ts';
import { getErrorMessage } from '../../src/basics/thrown.ts';
import { CONTROL_OPERATIONS } from '../../src/control/table.ts';
import { APIS, type ApiName } from '../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { type ChildBroker, MAIN, runCommand } from '../support/child-broker.ts';
import { type Described, documentOf, requestOf } from '../support/openapi.ts';
import { PlainClient } from '../support/plain-client.ts';
import { apiSchemas, type Field, type Schema } from '../support/protocol-data.ts';
import { batchOf } from './victim.ts';
import { needsLinux } from '../support/skips.ts';

/** Both numbers exceed the descriptors. The larger one takes minutes on a busy machine. */
const PARTITIONS = process.env['THOROUGH'] === undefined ? 300 : 3000;
const DESCRIPTORS = 256;
const PATIENCE_MS = 120_000;
/** The examples of the OpenAPI document use this topic and this group. */
const TOPIC = 'orders';
const GROUP = 'billing';
const TOKEN = 'a-token-for-this-test';
const SCHEMAS = apiSchemas();
const INDEXES = Array.from({ length: PARTITIONS }, (_, index) => index);
const BROKEN = new Set<unknown>([ErrorCode.KAFKA_STORAGE_ERROR, ErrorCode.UNKNOWN_SERVER_ERROR]);
/** These operations remove the topic, so they run last. */
const REMOVING = /^DELETE topics\/\{topic\}$|^POST reset$/;
const PARTITION_INDEX = /^(?:partition|partitionIndex|partitionId|index)$/;

function isIn(versions: string, version: number): boolean {
  const [first = 0, last = first] = versions.split('-').map((text) => Number.parseInt(text, 10));
  return version >= first && (versions.endsWith('+') || version <= last);
}

/** Creates a request from its schema. It names all partitions wherever it can name one. */
function requestFor(schema: Schema, version: number, topicId: string): object {
  const known: Readonly<Record<string, unknown>> = {
    acks: -1,
    replicaId: -1,
    timestamp: 1000n,
    records: batchOf(['value']),
    maxBytes: 1 << 26,
    partitionMaxBytes: 1 << 20,
    generationIdOrMemberEpoch: -1,
    memberId: '',
    groupId: GROUP,
    resourceType: 2,
    resourceTypeFilter: 2,
    resourcePatternType: 3,
    patternTypeFilter: 3,
    operation: 3,
    permissionType: 3,
    count: PARTITIONS,
  };
  const plain: Readonly<Record<string, unknown>> = {
    string: TOPIC,
    uuid: topicId,
    bytes: Buffer.alloc(0),
    bool: false,
    int64: 0n,
  };
  const struct = (fields: readonly Field[], index: number): object =>
    Object.fromEntries(
      fields.map((field) => [field.name, valueOf(field, index)] as const).filter(([, value]) => value !== undefined),
    );
  const valueOf = ({ name, type, default: usual, ...field }: Field, index: number): unknown => {
    if (!isIn(field.versions, version)) return undefined;
    const element = type.replace('[]', '');
    const fields = field.fields ?? schema.structs?.find((one) => one.name === element)?.fields;
    if (element === type && fields !== undefined) return usual === undefined ? struct(fields, index) : undefined;
    if (PARTITION_INDEX.test(name) && type === 'int32') return index;
    if (element === type) return known[name] ?? (usual === undefined ? (plain[type] ?? 0) : undefined);
    if (fields === undefined) return element === 'int32' && /partition/i.test(name) ? INDEXES : [plain[element] ?? 1];
    return (fields.some((one) => PARTITION_INDEX.test(one.name)) ? INDEXES : [index]).map((each) => struct(fields, each));
  };
  return struct(schema.fields, 0);
}

function errorCodesIn(value: unknown): unknown[] {
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return [];
  return Object.entries(value).flatMap(([name, inner]) => (/errorCode$/i.test(name) ? [inner as unknown] : errorCodesIn(inner)));
}

const failAt =
  (step: string) =>
  (cause: unknown): never => {
    throw new Error(`${step}: ${getErrorMessage(cause)}`, { cause });
  };

describe(`${PARTITIONS} partitions with ${DESCRIPTORS} file descriptors and a heap of 512 MB`, function () {
  this.timeout(PATIENCE_MS);
  let folder: string;
  let broker: ChildBroker;
  let client: PlainClient;
  let controlUrl: string;
  let topicId: string;
  /** The latest version of each API key. */
  let versions: ReadonlyMap<number, number>;

  async function start(): Promise<void> {
    const args = ['start', '--port', '0', '--data-dir', `${folder}/data`, '--topic', `${TOPIC}:${PARTITIONS}`];
    broker = runCommand(
      [...args, '--control', '0'],
      { BLUMFELD_CONTROL_TOKEN: TOKEN },
      undefined,
      ['--max-old-space-size=512'],
      MAIN,
      DESCRIPTORS,
    );
    client = new PlainClient({ host: '127.0.0.1', port: await broker.port() }, PATIENCE_MS);
    controlUrl = /http:\/\/[\w.]+:\d+/.exec(await broker.ready)?.[0] ?? '';
    const { topics } = await client.call('metadata', { topics: [{ name: TOPIC }] }, 12, 'test');
    const { apiKeys } = await client.call('apiVersions', {}, 0, 'test');
    versions = new Map(apiKeys.map(({ apiKey, maxVersion }) => [apiKey, maxVersion]));
    topicId = topics[0]?.topicId ?? '';
  }

  function ask(name: ApiName, changes: object = {}): Promise<unknown> {
    const schema = SCHEMAS.find(({ key }) => key === APIS[name].key);
    if (schema === undefined) throw new Error(`${name} has no schema`);
    const version = versions.get(schema.key) ?? 0;
    return client.call(name, { ...requestFor(schema.request, version, topicId), ...changes }, version, 'test');
  }

  async function usesAllPartitions(): Promise<void> {
    for (const name of ['produce', 'listOffsets', 'fetch'] as const) {
      const codes = errorCodesIn(await ask(name));
      expect(codes.length, name).to.be.at.least(PARTITIONS);
      expect([...new Set(codes)], name).to.deep.equal([0]);
    }
  }

  before(function () {
    needsLinux(this, 'the test keeps its many partitions in /dev/shm');
  });

  beforeEach(async () => {
    folder = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'blumfeld-descriptors-'));
    await start();
  });

  afterEach(async () => {
    client.close();
    broker.process.kill('SIGKILL');
    await broker.ended;
    rmSync(folder, { recursive: true, force: true });
  });

  it('are served despite too many connections and after a kill, and the log names the limit once', async () => {
    await usesAllPartitions();

    const port = await broker.port();
    const idle = Array.from({ length: 300 }, () => connect(port, '127.0.0.1').on('error', () => undefined));
    await Promise.any(idle.map((socket) => once(socket.resume(), 'close')));
    await usesAllPartitions();
    await Promise.all(
      idle.filter((socket) => !socket.closed).map((socket) => new Promise((end) => socket.end().on('close', end))),
    );

    broker.process.kill('SIGKILL');
    const { stderr } = await broker.ended;
    expect(stderr.split('\n').filter((line) => line.includes('ulimit -n is 256')).length, stderr).to.equal(1);
    await start();
    await usesAllPartitions();
  }).timeout(3 * PATIENCE_MS);

  async function answersApi(name: ApiName): Promise<void> {
    client.close();
    client = new PlainClient({ host: '127.0.0.1', port: await broker.port() }, PATIENCE_MS);
    expect(errorCodesIn(await ask(name)).filter((code) => BROKEN.has(code))).to.deep.equal([]);
  }

  async function answers({ method, path }: (typeof CONTROL_OPERATIONS)[number]): Promise<void> {
    const place = path.startsWith('/') ? path : `/api/${path}`;
    const { paths } = await documentOf({ controlUrl });
    const [target, init] = requestOf(place, method, paths[place]?.[method.toLowerCase()] as Described);
    const headers = { authorization: `Bearer ${TOKEN}` };
    const response = await fetch(`${controlUrl}${target}`, { ...init, headers });
    const isStream = response.headers.get('content-type')?.includes('ndjson') === true;
    const text = isStream ? await response.body?.cancel() : await response.text();
    expect(response.status, text ?? '')
      .to.be.below(500)
      .and.not.equal(401);
    if (!response.ok) expect(JSON.parse(text ?? '')).to.have.nested.property('error.message');
    // A fault would affect the next requests.
    if (path.startsWith('faults')) await fetch(`${controlUrl}/api/faults`, { method: 'DELETE', headers });
  }

  const titleOf = ({ method, path }: (typeof CONTROL_OPERATIONS)[number]): string => `${method} ${path}`;

  // A refusal counts as an answer. In another order, requests would find no topic, record or snapshot, and pass without any work.
  it('answer every API and operation, and are closed cleanly, opened again and deleted', async () => {
    const served = (Object.keys(HANDLERS) as ApiName[]).filter((name) => HANDLERS[name] !== null);
    for (const name of served) if (name !== 'deleteTopics') await answersApi(name).catch(failAt(name));
    for (const one of CONTROL_OPERATIONS) if (!REMOVING.test(titleOf(one))) await answers(one).catch(failAt(titleOf(one)));

    broker.process.kill('SIGTERM');
    const { code, stderr } = await broker.ended;
    expect(code, stderr).to.equal(0);
    await start();

    expect(errorCodesIn(await ask('deleteTopics', { topics: [{ name: TOPIC }], timeoutMs: PATIENCE_MS }))).to.deep.equal([0]);
    const topics = [{ name: TOPIC, numPartitions: PARTITIONS, replicationFactor: 1, assignments: [], configs: [] }];
    expect(errorCodesIn(await ask('createTopics', { topics, timeoutMs: PATIENCE_MS }))).to.deep.equal([0, 0]);

    for (const one of CONTROL_OPERATIONS) if (REMOVING.test(titleOf(one))) await answers(one).catch(failAt(titleOf(one)));
  }).timeout(10 * PATIENCE_MS);
});
