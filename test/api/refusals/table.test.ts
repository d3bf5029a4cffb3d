import { expect } from 'chai';
import { buildErrorResponse } from '../../../src/api/refusals/table.ts';
import { APIS, type Api, type ApiName } from '../../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import { ProtocolViolation } from '../../../src/wire/protocol-violation.ts';
import { Reader } from '../../../src/wire/reader.ts';
import { Writer } from '../../../src/wire/writer.ts';
import { vectors } from '../../support/protocol-data.ts';

interface Message {
  readonly type: string;
  readonly version: number;
  readonly variant: string;
  readonly bytes: string;
}

interface Refused extends Omit<Message, 'type'> {
  readonly api: string;
  readonly error: number;
  readonly message?: string;
}

const refused = vectors<Refused>('refusals.jsonl');

/** Apache Kafka's responses for these APIs follow the order of a hash table. */
const SHUFFLED = new Set(['Produce', 'WriteTxnMarkers', 'AlterUserScramCredentials']);

const inOrder = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(inOrder).sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
  if (typeof value === 'bigint') return String(value);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, inOrder(one)]));
};

const bytesOf = (api: Api, request: Buffer, { version, error, message }: Refused): string => {
  const w = new Writer();
  const name = Object.keys(APIS).find((one) => APIS[one as ApiName].name === api.name) as ApiName;
  api.writeResponse(w, buildErrorResponse(name, api.readRequest(new Reader(request), version), error, version, message), version);
  return w.concat().toString('hex');
};

describe('A request that fails as a whole', () => {
  for (const api of Object.values(APIS) as unknown as Api[]) {
    it(`gets the same response as from Apache Kafka: ${api.name}`, () => {
      const requests = vectors<Message>('messages', `${api.name}.jsonl`).filter(({ type }) => type === 'request');
      const rows = refused.filter((row) => row.api === api.name);
      expect(rows).to.not.be.empty;
      for (const row of rows) {
        const request = requests.find(({ version, variant }) => version === row.version && variant === row.variant);
        const bytes = bytesOf(api, Buffer.from(request?.bytes ?? '', 'hex'), row);
        const what = `version ${row.version}, ${row.variant}, error ${row.error}`;
        const read = (hex: string): unknown => inOrder(api.readResponse(new Reader(Buffer.from(hex, 'hex')), row.version));
        if (SHUFFLED.has(api.name)) expect(read(bytes), what).to.deep.equal(read(row.bytes));
        else expect(bytes, what).to.equal(row.bytes);
      }
    });
  }

  it('gets no results for topics without records, if it is a Produce', () => {
    const topicData = [
      { name: 'a', topicId: ZERO_UUID, partitionData: [] },
      { name: 'b', topicId: ZERO_UUID, partitionData: [{ index: 1, records: null }] },
    ];
    const request = { transactionalId: null, acks: 1, timeoutMs: 1, topicData };
    const { responses } = buildErrorResponse('produce', request, ErrorCode.TOPIC_AUTHORIZATION_FAILED, 9);
    expect(responses.map(({ name }) => name)).to.deep.equal(['b']);
  });

  it('closes the connection, if it is a Produce with acks=0', () => {
    const request = { transactionalId: null, acks: 0, timeoutMs: 1, topicData: [] };
    expect(() => buildErrorResponse('produce', request, ErrorCode.TOPIC_AUTHORIZATION_FAILED, 9)).to.throw(ProtocolViolation);
  });
});
