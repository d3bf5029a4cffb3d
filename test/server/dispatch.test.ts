import { expect } from 'chai';
import { listAdvertisedApis, HANDLERS } from '../../src/api/table.ts';
import { type HandlerTable, NO_REPLY, type BrokerServices } from '../../src/api/context.ts';
import { ControllerUnavailable } from '../../src/host/metadata/controller.ts';
import { createDispatch, type MutableConnection } from '../../src/server/dispatch.ts';
import { ClientQuotas } from '../../src/machine/quota/client-quotas.ts';
import { DecodeError } from '../../src/wire/decode-error.ts';
import { APIS, type ApiName } from '../../src/wire/generated/apis.ts';
import { BROKER_APIS } from '../../src/wire/generated/release.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { parseRequestHeader } from '../../src/wire/header.ts';
import { ProtocolViolation } from '../../src/wire/protocol-violation.ts';
import { bytesOf } from '../support/chunks.ts';
import { vectors } from '../support/protocol-data.ts';
import { requestFrame, responseIn } from '../support/requests.ts';
import { ANONYMOUS_REQUESTER } from '../support/small-broker.ts';

const services = {
  image: { offset: 17 },
  supportedFeatures: new Map([
    ['kraft.version', { min: 0, max: 1 }],
    ['metadata.version', { min: 7, max: 33 }],
    ['share.version', { min: 0, max: 0 }],
  ]),
  finalizedFeatures: () => [{ name: 'metadata.version', level: 33 }],
  advertisedApis: () => listAdvertisedApis(HANDLERS),
  quotas: { hasAnyQuota: false },
} as unknown as BrokerServices;

const connection = (): MutableConnection =>
  ({ clientSoftwareName: '', clientSoftwareVersion: '', requester: ANONYMOUS_REQUESTER }) as MutableConnection;

const NOTHING = Object.fromEntries(Object.keys(APIS).map((name) => [name, null])) as unknown as HandlerTable;

async function answer(frame: Buffer, handlers: HandlerTable = HANDLERS, info = connection()): Promise<Buffer> {
  const chunks = await createDispatch(handlers, services)(parseRequestHeader(frame.subarray(4)), info);
  return bytesOf(chunks ?? []);
}

describe('The dispatch', () => {
  it('responds to an unknown version of ApiVersions in the same way as Apache Kafka', async () => {
    const rows = vectors<{ name: string; type: string; frame: string; fallback?: boolean }>('frames.jsonl').filter(
      (row) => row.fallback,
    );
    const [request, response] = ['request', 'response'].map((type) => rows.find((row) => row.type === type)?.frame ?? '');
    expect((await answer(Buffer.from(request ?? '', 'hex'))).toString('hex')).to.equal(response);
    const negative = Buffer.from(request ?? '', 'hex');
    negative.writeInt16BE(-1, 6);
    expect((await answer(negative)).readInt16BE(8)).to.equal(35);
  });

  it('advertises the APIs of this release that have a handler', async () => {
    const frame = await answer(requestFrame('apiVersions', 4, 1, { clientSoftwareName: 'a', clientSoftwareVersion: '1.0-b' }));
    const { errorCode, apiKeys, ...rest } = responseIn('apiVersions', 4, frame.subarray(4));
    expect(errorCode).to.equal(0);
    const handled = (Object.keys(HANDLERS) as ApiName[]).filter((name) => HANDLERS[name] !== null).map((name) => APIS[name].key);
    const expected = BROKER_APIS.filter(({ key }) => handled.includes(key));
    expect(apiKeys).to.deep.equal(expected.map(({ key, minVersion, maxVersion }) => ({ apiKey: key, minVersion, maxVersion })));
    expect(rest).to.deep.include({
      supportedFeatures: [
        { name: 'kraft.version', minVersion: 0, maxVersion: 1 },
        { name: 'metadata.version', minVersion: 7, maxVersion: 33 },
      ],
      finalizedFeaturesEpoch: 17n,
      finalizedFeatures: [{ name: 'metadata.version', maxVersionLevel: 33, minVersionLevel: 33 }],
    });
  });

  it('omits features with a minimum level of 0 before ApiVersions version 4', async () => {
    const frame = await answer(requestFrame('apiVersions', 3, 1, { clientSoftwareName: 'a', clientSoftwareVersion: '1' }));
    const { supportedFeatures } = responseIn('apiVersions', 3, frame.subarray(4));
    expect(supportedFeatures.map(({ name }) => name)).to.deep.equal(['metadata.version']);
  });

  it('refuses malformed software names, and stores valid ones', async () => {
    for (const wrong of ['', '-a', 'a b', 'ä', 'a-']) {
      const frame = await answer(requestFrame('apiVersions', 3, 1, { clientSoftwareName: wrong, clientSoftwareVersion: '1' }));
      expect(responseIn('apiVersions', 3, frame.subarray(4)), wrong).to.deep.include({ errorCode: 42, apiKeys: [] });
    }
    const info = connection();
    await answer(
      requestFrame('apiVersions', 3, 1, { clientSoftwareName: 'kafka-js', clientSoftwareVersion: '2.2' }),
      HANDLERS,
      info,
    );
    expect(info).to.include({ clientSoftwareName: 'kafka-js', clientSoftwareVersion: '2.2' });
  });

  it('refuses unsupported versions and APIs, and bytes that cannot be parsed', () => {
    const dispatch = createDispatch(HANDLERS, services);
    const ask = (frame: Buffer) => () => dispatch(parseRequestHeader(frame.subarray(4)), connection());
    const old = requestFrame('produce', 3, 1, { acks: 1, timeoutMs: 1, topicData: [] });
    old.writeInt16BE(2, 6);
    expect(ask(old)).to.throw(ProtocolViolation, 'Produce version 2 is not served');
    expect(ask(requestFrame('vote', 0, 1, { topics: [] })), 'not for brokers').to.throw(ProtocolViolation, 'unknown API key 52');
    const torn = requestFrame('heartbeat', 0, 1, { groupId: 'g', generationId: 1, memberId: 'm' });
    expect(ask(torn.subarray(0, -2))).to.throw(DecodeError);
    const none = createDispatch(NOTHING, services);
    const request = parseRequestHeader(requestFrame('metadata', 0, 1, { topics: [] }).subarray(4));
    expect(() => none(request, connection())).to.throw(ProtocolViolation, 'Metadata is not served');
  });

  it('ignores trailing bytes, and sends no response if the client expects none', async () => {
    const handlers: HandlerTable = { ...NOTHING, heartbeat: () => Promise.resolve({ errorCode: 27 }), produce: () => NO_REPLY };
    const padded = requestFrame('heartbeat', 0, 9, { groupId: 'g', generationId: 1, memberId: 'm' }, 30);
    expect((await answer(padded, handlers)).toString('hex')).to.equal('0000000600000009001b');
    const silent = requestFrame('produce', 3, 1, { acks: 0, timeoutMs: 1, topicData: [] });
    expect((await answer(silent, handlers)).length).to.equal(0);
  });

  it('converts only ControllerUnavailable to an error response', async () => {
    const failing = (failure: Error): HandlerTable => ({ ...NOTHING, unregisterBroker: () => Promise.reject(failure) });
    const request = requestFrame('unregisterBroker', 0, 1, { brokerId: 7 });
    const unavailable = new ControllerUnavailable('nobody decides', ErrorCode.NOT_CONTROLLER);
    const frame = await answer(request, failing(unavailable));
    expect(responseIn('unregisterBroker', 0, frame.subarray(4)).errorCode).to.equal(ErrorCode.NOT_CONTROLLER);
    const error: unknown = await answer(request, failing(new Error('broken'))).catch((reason: unknown) => reason);
    expect(error).to.have.property('message', 'broken');
  });

  describe('with quotas', () => {
    /** Each time this clock is read, it advances by the cost of one request. */
    function underQuotas(values: Record<string, number>) {
      let nowMs = 0;
      const windows = { count: 11, sizeMs: 1000 };
      const quotas = new ClientQuotas({ windows, controllerWindows: windows });
      const entity = [{ entityType: 'user', entityName: null }];
      quotas.configure(new Map([['all', { entity, values: new Map(Object.entries(values)) }]]));
      const muted: number[] = [];
      const info = { ...connection(), mute: (ms: number) => void muted.push(ms) };
      const clock = { monotonic: () => (nowMs += 10) };
      const ask = async (frame: Buffer, handlers: HandlerTable) => {
        const charged = { ...services, clock, quotas } as unknown as BrokerServices;
        return bytesOf((await createDispatch(handlers, charged)(parseRequestHeader(frame.subarray(4)), info)) ?? []);
      };
      return { ask, muted };
    }
    const heartbeat = requestFrame('heartbeat', 1, 1, { groupId: 'g', generationId: 1, memberId: 'm' });

    it('throttles and mutes a client that exceeds its request quota, for at most a second', async () => {
      const { ask, muted } = underQuotas({ request_percentage: 0.5 });
      const waits: number[] = [];
      for (let i = 0; i < 8; i++) {
        const frame = await ask(heartbeat, { ...NOTHING, heartbeat: () => ({ errorCode: 0 }) });
        waits.push(responseIn('heartbeat', 1, frame.subarray(4)).throttleTimeMs);
      }
      expect(waits[0]).to.equal(0);
      expect(waits.at(-1)).to.equal(1000);
      expect(muted).to.deep.equal(waits);
    });

    it("uses the handler's throttle time if it is longer", async () => {
      const { ask, muted } = underQuotas({ request_percentage: 100 });
      await ask(heartbeat, { ...NOTHING, heartbeat: () => Promise.resolve({ errorCode: 0, throttleTimeMs: 4321 }) });
      expect(muted).to.deep.equal([4321]);
    });

    it('throttles a producer with acks=0 for the bytes it sends', async () => {
      const { ask, muted } = underQuotas({ producer_byte_rate: 10 });
      const silent = requestFrame('produce', 3, 1, { acks: 0, timeoutMs: 1, topicData: [] }, 163);
      expect((await ask(silent, { ...NOTHING, produce: () => NO_REPLY })).length).to.equal(0);
      // The window is ten seconds long, and the quota is ten bytes per second.
      expect(muted).to.deep.equal([(silent.length - 4) * 100 - 10_000]);
    });
  });
});
