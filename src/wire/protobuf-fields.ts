/** Reads the fields of a Protocol Buffers message. Throws only DecodeError. */
import { DecodeError } from './decode-error.ts';

export const VARINT = 0;
export const FIXED64 = 1;
export const DELIMITED = 2;
export const GROUP_START = 3;
export const GROUP_END = 4;
export const FIXED32 = 5;

const MAX_VARINT_BYTES = 10;
/** Varints of up to this length fit into a double. */
const EXACT_BYTES = 7;
const MAX_TAG = 0xffff_ffff;
const TEXT = new TextDecoder('utf-8', { ignoreBOM: true });

/** One field. Use the getter for its type in the schema; a getter for another wire type throws. */
export class Field<Bytes extends Uint8Array = Buffer> {
  readonly number: number;
  /** The wire type. */
  readonly type: number;
  readonly #message: Bytes;
  readonly #start: number;
  readonly #end: number;

  constructor(number: number, type: number, message: Bytes, start: number, end: number) {
    this.number = number;
    this.type = type;
    this.#message = message;
    this.#start = start;
    this.#end = end;
  }

  /** The bytes of any wire type, without tags and length. */
  get content(): Bytes {
    return this.#message.subarray(this.#start, this.#end) as Bytes;
  }

  get bytes(): Bytes {
    this.#expect(DELIMITED);
    return this.content;
  }

  get text(): string {
    return TEXT.decode(this.bytes);
  }

  get double(): number {
    return this.#fixed64().getFloat64(0, true);
  }

  /** Values beyond 2^53 are rounded. */
  get sfixed64(): number {
    return Number(this.#fixed64().getBigInt64(0, true));
  }

  /** Values beyond 2^53 are rounded. */
  get int64(): number {
    this.#expect(VARINT);
    if (this.#end - this.#start <= EXACT_BYTES) return unsigned(this.#message, this.#start, this.#end);
    return Number(BigInt.asIntN(64, long(this.#message, this.#start, this.#end)));
  }

  /** The numbers of a field that contains several, or the only number. */
  get varints(): readonly bigint[] {
    if (this.type !== DELIMITED) this.#expect(VARINT);
    const numbers: bigint[] = [];
    const { content } = this;
    for (let start = 0; start < content.length; ) {
      const end = varintEnd(content, start);
      numbers.push(long(content, start, end));
      start = end;
    }
    return numbers;
  }

  #fixed64(): DataView {
    this.#expect(FIXED64);
    return new DataView(this.#message.buffer, this.#message.byteOffset + this.#start, 8);
  }

  #expect(type: number): void {
    if (this.type === type) return;
    throw new DecodeError(`field ${this.number} has wire type ${this.type}, not ${type}`, this.#start);
  }
}

export function* fieldsOf<Bytes extends Uint8Array>(message: Bytes): Generator<Field<Bytes>> {
  let position = 0;
  while (position < message.length) {
    const { number, type, start, end, next } = fieldAt(message, position);
    if (type === GROUP_END) throw new DecodeError(`field ${number} ends a group that has not started`, position);
    yield new Field(number, type, message, start, end);
    position = next;
  }
}

function fieldAt(message: Uint8Array, position: number) {
  const tagEnd = varintEnd(message, position);
  const tag = unsigned(message, position, tagEnd);
  const [number, type] = [Math.trunc(tag / 8), tag % 8];
  if (number === 0) throw new DecodeError('a field has the number 0', position);
  if (tag > MAX_TAG) throw new DecodeError(`a field has the number ${number}, which is too large`, position);
  if (type === GROUP_START) return { number, type, start: tagEnd, ...endOfGroup(message, tagEnd, number) };
  const start = type === DELIMITED ? varintEnd(message, tagEnd) : tagEnd;
  const end = endOf(type, message, tagEnd, start);
  if (end > message.length) throw new DecodeError(`field ${number} is truncated`, position);
  return { number, type, start, end, next: end };
}

/** Returns the end of a field. `start` is the position of its content, which follows the length if there is one. */
function endOf(type: number, message: Uint8Array, tagEnd: number, start: number): number {
  if (type === VARINT) return varintEnd(message, start);
  if (type === FIXED64) return start + 8;
  if (type === DELIMITED) return start + unsigned(message, tagEnd, start);
  if (type === FIXED32) return start + 4;
  if (type === GROUP_END) return start;
  throw new DecodeError(`a field has the unknown wire type ${type}`, tagEnd);
}

/** Groups can contain groups. `end` is the position of the tag that ends the group, and `next` follows that tag. */
function endOfGroup(message: Uint8Array, start: number, number: number): { readonly end: number; readonly next: number } {
  const open = [number];
  for (let position = start; ; ) {
    const tagEnd = varintEnd(message, position);
    const tag = unsigned(message, position, tagEnd);
    const type = tag % 8;
    if (type === GROUP_START) open.push(Math.trunc(tag / 8));
    if (type === GROUP_END && open.pop() !== Math.trunc(tag / 8))
      throw new DecodeError(`field ${Math.trunc(tag / 8)} ends a group that has not started`, position);
    if (open.length === 0) return { end: position, next: tagEnd };
    const content = type === DELIMITED ? varintEnd(message, tagEnd) : tagEnd;
    position = type === GROUP_START ? tagEnd : endOf(type, message, tagEnd, content);
  }
}

function varintEnd(message: Uint8Array, start: number): number {
  let end = start;
  while (((message[end] ?? 0) & 0x80) !== 0) end++;
  if (end >= message.length || end - start >= MAX_VARINT_BYTES) throw new DecodeError('a varint is truncated or too long', start);
  return end + 1;
}

function unsigned(message: Uint8Array, start: number, end: number): number {
  let value = 0;
  for (let i = end - 1; i >= start; i--) value = value * 128 + ((message[i] ?? 0) & 0x7f);
  return value;
}

function long(message: Uint8Array, start: number, end: number): bigint {
  let value = 0n;
  for (let i = end - 1; i >= start; i--) value = (value << 7n) | BigInt((message[i] ?? 0) & 0x7f);
  return BigInt.asUintN(64, value);
}
