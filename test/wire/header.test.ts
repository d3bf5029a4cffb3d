import { expect } from 'chai';
import { DecodeError } from '../../src/wire/decode-error.ts';
import { APIS, type Api } from '../../src/wire/generated/apis.ts';
import {
  parseRequestHeader,
  encodeResponseFrame,
  getServedApi,
  getResponseIfHasError,
  buildServedApis,
} from '../../src/wire/header.ts';
import { ProtocolViolation } from '../../src/wire/protocol-violation.ts';
import { Reader } from '../../src/wire/reader.ts';
import { bytesOf } from '../support/chunks.ts';
import { vectors } from '../support/protocol-data.ts';
import { fromHex } from '../support/wire-bytes.ts';

interface FrameRow {
  readonly name: string;
  readonly type: 'request' | 'response';
  readonly version: number;
  readonly header: number;
  readonly correlationId: number;
  readonly clientId?: string | null;
  readonly frame: string;
  readonly fallback?: boolean;
}

describe('headers', () => {
  const rows = vectors<FrameRow>('frames.jsonl');

  it('of all golden requests are decoded', () => {
    let read = 0;
    for (const { name, version, frame, type, correlationId, clientId } of rows) {
      const request = Buffer.from(frame, 'hex').subarray(4);
      if (type !== 'request' || getServedApi(request.readInt16BE(0)) === undefined) continue;
      const { servedApi, apiVersion, body, ...head } = parseRequestHeader(request);
      expect([servedApi.api.name, apiVersion, head]).to.deep.equal([name, version, { correlationId, clientId: clientId ?? '' }]);
      if (version >= servedApi.minVersion && version <= servedApi.maxVersion) servedApi.api.readRequest(body, version);
      read++;
    }
    expect(read).to.be.above(100);
  });

  it('are served for a range of versions, with a wider advertised range for Produce', () => {
    const produce = getServedApi(APIS.produce.key);
    expect(produce?.minVersion).to.equal(3);
    expect(produce?.advertisedRange.minVersion).to.equal(0);
    expect(getServedApi(4)).to.equal(undefined);
  });

  it('cause a ProtocolViolation if the API is unknown, and a DecodeError if they are truncated', () => {
    expect(() => parseRequestHeader(Buffer.alloc(0))).to.throw(ProtocolViolation, '0 bytes');
    expect(() => parseRequestHeader(Buffer.from('7fff000000000001ffff', 'hex'))).to.throw(
      ProtocolViolation,
      'unknown API key 32767',
    );
    expect(() => parseRequestHeader(Buffer.from('0012000300000001', 'hex'))).to.throw(DecodeError);
  });

  it('get an empty client id if the request has none, as in Kafka', () => {
    expect(parseRequestHeader(Buffer.from('0012000000000007ffff', 'hex'))).to.include({ clientId: '', correlationId: 7 });
  });

  it('of responses have tagged fields in flexible versions, except for ApiVersions', () => {
    const heartbeat = bytesOf(encodeResponseFrame(APIS.heartbeat, 4, 5, { errorCode: 27 }));
    expect(heartbeat.toString('hex')).to.equal('0000000c000000050000000000001b00');
    const older = bytesOf(encodeResponseFrame(APIS.heartbeat, 1, 5, { errorCode: 27 }));
    expect(older.toString('hex')).to.equal('0000000a0000000500000000001b');
    const versions = bytesOf(encodeResponseFrame(APIS.apiVersions, 3, 5, { errorCode: 0, apiKeys: [] }));
    expect(versions.toString('hex')).to.equal('0000000c000000050000010000000000');
  });

  it('of responses are written, together with their bodies, as in Apache Kafka', () => {
    let written = 0;
    for (const row of rows) {
      const served = Object.values(APIS).find(({ name }) => name === row.name) as Api | undefined;
      if (row.type !== 'response' || served === undefined) continue;
      const frame = Buffer.from(row.frame, 'hex');
      const body = served.readResponse(new Reader(frame, row.header === 1 ? 9 : 8), row.version);
      const again = bytesOf(encodeResponseFrame(served, row.version, row.correlationId, body));
      expect(again.toString('hex'), `${row.name} v${row.version}`).to.equal(row.frame);
      written++;
    }
    expect(written).to.be.above(100);
  });
});

describe('the frame of a response', () => {
  it('carries the response only if it has an error', () => {
    const carried = [-1, 0, 27].map((errorCode) =>
      getResponseIfHasError(encodeResponseFrame(APIS.heartbeat, 4, 5, { errorCode })),
    );
    expect(carried).to.deep.equal([{ errorCode: -1 }, undefined, { errorCode: 27 }]);
  });
});

describe('the served APIs', () => {
  it('are the advertised ones that have a codec', () => {
    const ranges = [3, 9999].map((key) => ({ key, minVersion: 0, maxVersion: 1 }));
    expect([...buildServedApis(ranges).keys()]).to.deep.equal([3]);
  });

  it('are recognized from the first four bytes of a request', () => {
    expect(() => parseRequestHeader(fromHex('0012 00'))).to.throw(ProtocolViolation);
    expect(() => parseRequestHeader(fromHex('0012 0000'))).to.throw(DecodeError);
  });
});
