import { expect } from 'chai';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HANDLERS } from '../../../src/api/table.ts';
import { Broker } from '../../../src/library/broker.ts';
import { APIS, type Api, type ApiName } from '../../../src/wire/generated/apis.ts';
import { ProtocolViolation } from '../../../src/wire/protocol-violation.ts';
import { Reader } from '../../../src/wire/reader.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import { type Ask, handlersOf } from '../../support/handlers.ts';
import { vectors } from '../../support/protocol-data.ts';
import { allowingOnly } from '../../support/small-authorizer.ts';

/**
 * The request of a user with few permissions, and Apache Kafka's response. The response is null if Apache Kafka closed the
 * connection.
 */
interface Conversation {
  readonly api: string;
  readonly version: number;
  readonly request: string;
  readonly response: string | null;
}

/**
 * The user's permissions in these requests. Implied permissions are listed as well, since only the real authorizer derives them.
 */
const FEW = allowingOnly(
  ['TOPIC', 'seen', 'READ', 'DESCRIBE', 'DESCRIBE_CONFIGS'],
  ['GROUP', 'mine', 'READ', 'DESCRIBE'],
  ['TRANSACTIONAL_ID', 'my-txn', 'WRITE', 'DESCRIBE'],
);

/** Removes the part of the message that differs between processes. */
const permissionText = (text: string): string =>
  text.replace(/^Request .* needs (\w+) permission\.$/, 'Request needs $1 permission.');

/** Removes values that differ between any two brokers. */
function comparable(value: unknown, name = ''): unknown {
  if (Array.isArray(value)) {
    const items = value.map((one) => comparable(one));
    return items.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
  }
  if (Buffer.isBuffer(value)) return value.toString('hex');
  if (typeof value === 'bigint') return String(value);
  if (['clusterId', 'port', 'host'].includes(name) || (name === 'topicId' && value !== ZERO_UUID)) return typeof value;
  if (typeof value === 'string') return permissionText(value);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, comparable(one, key)]));
}

describe('A request that the authorizer denies', () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'blumfeld-access-'));
  let broker: Broker;
  let ask: Ask;

  before(async () => {
    broker = await Broker.start({ port: 0, dataDir, topics: { seen: {}, hidden: {} } });
    ask = handlersOf(broker, FEW);
    await ask('findCoordinator', 4, { keyType: 0, coordinatorKeys: ['mine'] });
    await ask('findCoordinator', 4, { keyType: 1, coordinatorKeys: ['my-txn'] });
  });

  after(async () => {
    await broker.stop();
    rmSync(dataDir, { recursive: true, force: true });
  });

  const conversations = vectors<Conversation>('denied.jsonl');

  it('is tested for every API that has a handler', () => {
    const open = new Set(['ApiVersions', 'GetTelemetrySubscriptions', 'PushTelemetry']);
    // The suite `acls` compares share groups, and share-groups.test.ts tests what each permission allows.
    const isOfOthers = (name: string): boolean => /^Share|^Streams|ShareGroup/.test(name);
    const compared = new Set(conversations.map(({ api }) => api));
    const served = (Object.keys(HANDLERS) as ApiName[]).filter((name) => HANDLERS[name] !== null).map((name) => APIS[name].name);
    expect(served.filter((name) => !compared.has(name) && !open.has(name) && !isOfOthers(name))).to.deep.equal([]);
  });

  for (const [i, { api: asked, version, request, response }] of conversations.entries()) {
    it(`gets the same response as from Apache Kafka: ${asked} version ${version} (${i + 1})`, async () => {
      const name = (Object.keys(APIS) as ApiName[]).find((one) => APIS[one].name === asked) ?? 'apiVersions';
      const api = APIS[name] as unknown as Api;
      const answer = ask(name, version, api.readRequest(new Reader(Buffer.from(request, 'hex')), version));
      if (response === null) {
        const error: unknown = await answer.catch((reason: unknown) => reason);
        expect(error).to.be.instanceOf(ProtocolViolation);
      } else {
        const expected = api.readResponse(new Reader(Buffer.from(response, 'hex')), version);
        expect(comparable(await answer)).to.deep.equal(comparable(expected));
      }
    });
  }
});
