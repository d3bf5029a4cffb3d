/**
 * Cuts and changes each byte of the requests that Apache Kafka has written. The place of each field comes from the values in the
 * golden data: this file lays them out by the protocol guide, and has to get Apache Kafka's bytes.
 */
import { expect } from 'chai';
import { APIS_WITH_ALL_VERSIONS } from '../../src/api/older/codecs.ts';
import { DecodeError } from '../../src/wire/decode-error.ts';
import { getRequestHeaderVersion } from '../../src/wire/generated/header-versions.ts';
import { readRequestHeader } from '../../src/wire/generated/request-header.ts';
import { Reader } from '../../src/wire/reader.ts';
import { findUnreadableField } from '../../src/wire/unreadable-request.ts';
import { withinCpuTime } from '../support/cpu-time.ts';
import { type ApiSchema, apiSchemas, type Field, vectors } from '../support/protocol-data.ts';
import { requestFrame } from '../support/requests.ts';

interface Row {
  readonly name?: string;
  readonly type: string;
  readonly version: number;
  readonly variant: string;
  readonly bytes: string;
  readonly value: Struct;
}

type Struct = Readonly<Record<string, unknown>>;
type FullField = Field & { readonly tag?: number; readonly nullable?: string };
/** Bytes of a request, and the innermost field that holds them. */
type Piece = readonly [path: string, bytes: Buffer];

const IS_THOROUGH = process.env['THOROUGH'] !== undefined;
const TAGS = '_tagged_fields';
const KEY_AND_VERSION_BYTES = 4;
const INTEGER_BYTES: Readonly<Record<string, number>> = { bool: 1, int8: 1, int16: 2, uint16: 2, int32: 4, uint32: 4, int64: 8 };

function hasVersion(range: string | undefined, version: number): boolean {
  const [first = NaN, last = first] = (range ?? 'none').replace('+', '-32767').split('-').map(Number);
  return first <= version && version <= last;
}

const encodeInteger = (value: bigint | number, size: number): Buffer =>
  Buffer.from(
    BigInt.asUintN(8 * size, BigInt(value))
      .toString(16)
      .padStart(2 * size, '0'),
    'hex',
  );

const encodeVarint = (value: number): Buffer =>
  value < 128 ? Buffer.of(value) : Buffer.concat([Buffer.of(128 + (value % 128)), encodeVarint(Math.floor(value / 128))]);

const joinPieces = (pieces: readonly Piece[]): Buffer => Buffer.concat(pieces.map(([, bytes]) => bytes));

const findStructFields = ({ request }: ApiSchema, field: Field): readonly Field[] | undefined =>
  field.fields ?? request.structs?.find(({ name }) => name === field.type.replace('[]', ''))?.fields;

function layOutRequest(api: ApiSchema, { version, value }: Row): Piece[] {
  const isFlexible = hasVersion(api.flexible, version);
  const encodeLength = (length: number, size: number): Buffer =>
    isFlexible ? encodeVarint(length + 1) : encodeInteger(length, size);

  function encodePrimitive(type: string, primitive: unknown): Buffer {
    const integerBytes = INTEGER_BYTES[type];
    if (integerBytes !== undefined) return encodeInteger(BigInt(primitive as string), integerBytes);
    if (type === 'uuid') return Buffer.from(primitive as string, 'base64url');
    if (type === 'float64') return Buffer.from(Float64Array.of(Number(primitive)).buffer).reverse();

    const bytes = Buffer.from((primitive ?? '') as string, type === 'string' ? 'utf8' : 'hex');
    return Buffer.concat([encodeLength(primitive === null ? -1 : bytes.length, type === 'string' ? 2 : 4), bytes]);
  }

  function layOutField(path: string, field: FullField, content: unknown): Piece[] {
    const fields = findStructFields(api, field);
    const layOutElement = (elementPath: string, element: unknown): Piece[] =>
      fields === undefined
        ? [[elementPath, encodePrimitive(field.type.replace('[]', ''), element)]]
        : layOutStruct(`${elementPath}.`, fields, element as Struct);

    if (field.type.startsWith('[]')) {
      const elements = content as unknown[] | null;
      const elementPieces = (elements ?? []).flatMap((element, index) => layOutElement(`${path}[${index}]`, element));
      return [[path, encodeLength(elements?.length ?? -1, 4)], ...elementPieces];
    }
    if (fields === undefined || !hasVersion(field.nullable, version)) return layOutElement(path, content);
    return content === null ? [[path, Buffer.of(0xff)]] : [[path, Buffer.of(1)], ...layOutElement(path, content)];
  }

  function layOutStruct(prefix: string, fields: readonly FullField[], struct: Struct): Piece[] {
    const layOut = (field: FullField): Piece[] => layOutField(prefix + field.name, field, struct[field.name]);
    const pieces = fields
      .filter((field) => hasVersion(field.versions, version) && !hasVersion(field.tagged, version))
      .flatMap(layOut);
    if (!isFlexible) return pieces;

    const taggedFields = fields
      .filter((field) => hasVersion(field.tagged, version) && field.name in struct)
      .sort((a, b) => Number(a.tag) - Number(b.tag));
    const taggedPieces = taggedFields.flatMap((field): Piece[] => [
      [prefix + TAGS, Buffer.concat([encodeVarint(Number(field.tag)), encodeVarint(joinPieces(layOut(field)).length)])],
      ...layOut(field),
    ]);
    return [...pieces, [prefix + TAGS, encodeVarint(taggedFields.length)], ...taggedPieces];
  }

  return layOutStruct('', api.request.fields, value);
}

const layOutHeader = ({ key, flexible }: ApiSchema, version: number): Piece[] => [
  ['header.requestApiKey', encodeInteger(key, 2)],
  ['header.requestApiVersion', encodeInteger(version, 2)],
  ['header.correlationId', encodeInteger(7, 4)],
  ['header.clientId', Buffer.from('\0\x03app')],
  [`header.${TAGS}`, Buffer.alloc(hasVersion(flexible, version) ? 1 : 0)],
];

/** The place of each step of a path among its siblings. Tagged fields may come in any order, so they share the last place. */
function rankPath(api: ApiSchema, version: number, path: string): number[] {
  const header = ['requestApiKey', 'requestApiVersion', 'correlationId', 'clientId'].map((name) => ({
    name,
    type: '',
    versions: '0+',
  }));
  let fields: readonly Field[] = [{ name: 'header', type: '', versions: '0+', fields: header }, ...api.request.fields];

  const ranks: number[] = [];
  for (const step of path.match(/\w+/g) ?? []) {
    if (/^\d+$/.test(step)) {
      ranks.push(Number(step));
      continue;
    }
    if (step === TAGS) return [...ranks, Infinity];

    const field = fields.find(({ name, versions }) => name === step && hasVersion(versions, version));
    if (field === undefined) throw new Error(`${api.name} version ${version} has no field ${path}`);
    if (hasVersion(field.tagged, version)) return [...ranks, Infinity];
    ranks.push(fields.indexOf(field));
    fields = findStructFields(api, field) ?? [];
  }
  return ranks;
}

/** A field that contains the other one is not earlier. */
function isEarlier(ranks: readonly number[], otherRanks: readonly number[]): boolean {
  const index = ranks.findIndex((rank, step) => rank !== otherRanks[step]);
  return (ranks[index] ?? Infinity) < (otherRanks[index] ?? -1);
}

/** Returns the field that the message names; undefined if the request is valid. The broker's codecs have to agree. */
function findNamedField(api: ApiSchema, version: number, frame: Buffer): string | undefined {
  const codec = Object.values(APIS_WITH_ALL_VERSIONS).find(({ key }) => key === api.key);
  const message = findUnreadableField(frame)?.message;
  const reader = new Reader(frame);
  try {
    readRequestHeader(reader, getRequestHeaderVersion(api.key, version));
    codec?.readRequest(reader, version);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;

    const [, request, path, reason] =
      /^(.*) cannot be read at (\S+), which begins at byte \d+ of \d+: (.*)$/.exec(message ?? '') ?? [];
    if (request === `${api.name} version ${version}` && reason === error.reason) return path;
    throw new Error(`${frame.toString('hex')} fails with "${error.reason}", but the message is ${message}`, { cause: error });
  }

  if (message !== undefined) throw new Error(`${frame.toString('hex')} is valid, but the message is ${message}`);
  return undefined;
}

function checkEachByte(api: ApiSchema, row: Row): void {
  const { version } = row;
  const body = layOutRequest(api, row);
  expect(joinPieces(body).toString('hex'), `the layout of version ${version}, ${row.variant}`).to.equal(row.bytes);

  const pieces = [...layOutHeader(api, version), ...body];
  const frame = joinPieces(pieces);
  const holders = pieces.flatMap(([path, bytes]) => Array.from(bytes, () => path));
  expect(findNamedField(api, version, frame)).to.equal(undefined);

  for (const [position, holder] of [...holders.entries()].slice(KEY_AND_VERSION_BYTES)) {
    const place = `byte ${position} of version ${version}, ${row.variant}, in ${holder}`;
    // An array is refused as a whole if it has more elements than bytes are left.
    const cutField = findNamedField(api, version, frame.subarray(0, position));
    expect(cutField === holder || holder.startsWith(`${cutField}[`), `a cut at ${place} names ${cutField}`).to.equal(true);

    const byte = frame.readUInt8(position);
    const holderRanks = rankPath(api, version, holder);
    for (const newByte of IS_THOROUGH ? [0, 1, 2, 0x7f, 0x80, 0xff, byte - 1, byte + 1, byte ^ 0x80] : [0xff, byte + 1]) {
      const field = findNamedField(api, version, Buffer.from(frame).fill(newByte, position, position + 1));
      if (field !== undefined && isEarlier(rankPath(api, version, field), holderRanks)) {
        expect.fail(`${newByte} at ${place} names ${field}`);
      }
    }
  }
}

describe('the message on an unreadable request', function () {
  this.timeout(120_000);

  for (const api of apiSchemas().filter(({ versions }) => versions !== 'none')) {
    it(`names the field of ${api.name} with a cut or changed byte, or a later one`, () => {
      const olderRows = IS_THOROUGH ? vectors<Row>('older-messages.jsonl').filter(({ name }) => name === api.name) : [];
      const rows = [...olderRows, ...vectors<Row>('messages', `${api.name}.jsonl`)].filter(({ type }) => type === 'request');
      const filledRows = rows.filter(({ variant }) => variant === 'filled');
      expect(filledRows).to.not.have.length(0);

      for (const row of IS_THOROUGH ? rows : new Set([...filledRows.slice(0, 1), ...filledRows.slice(-1)]))
        checkEachByte(api, row);
    });
  }

  it('is the same mistake at each index', () => {
    const partitionData = [0, 1].map((index) => ({ index, records: Buffer.alloc(20) }));
    const frame = requestFrame('produce', 3, 1, { acks: 1, timeoutMs: 0, topicData: [{ name: 't', partitionData }] }).subarray(4);

    expect(findUnreadableField(frame.subarray(0, -1))).to.deep.equal({
      clientId: 'test',
      mistake: 'Produce version 3 cannot be read at topicData[].partitionData[].records',
      message:
        'Produce version 3 cannot be read at topicData[0].partitionData[1].records, which begins at byte 65 of 88: 20 bytes wanted, 19 left',
    });
  });

  it('is given up for a request with millions of values', async () => {
    const frame = requestFrame('deleteGroups', 0, 1, { groupsNames: [] }, 100_000_000).subarray(4);
    frame.writeInt32BE(50_000_001, 14);

    await withinCpuTime(500, () => expect(findUnreadableField(frame)).to.equal(undefined))();
  });
});
