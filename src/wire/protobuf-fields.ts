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

/** One field. Use the getter for its type in the schema; a getter for another wire type throws. */
export class Field {
  readonly number: number;
  readonly #type: number;
  readonly #message: Buffer;
  readonly #start: number;
  readonly #end: number;

  constructor(number: number, type: number, message: Buffer, start: number, end: number) {
    this.number = number;
    this.#type = type;
    this.#message = message;
    this.#start = start;
    this.#end = end;
  }

  get bytes(): Buffer {
    this.#expect(DELIMITED);
    return this.#message.subarray(this.#start, this.#end);
  }

  get text(): string {
    return this.bytes.toString('utf8');
  }

  get double(): number {
    this.#expect(FIXED64);
    return this.#message.readDoubleLE(this.#start);
  }

  /** Values beyond 2^53 are rounded. */
  get sfixed64(): number {
    this.#expect(FIXED64);
    return Number(this.#message.readBigInt64LE(this.#start));
  }

  /** Values beyond 2^53 are rounded. */
  get int64(): number {
    this.#expect(VARINT);
    if (this.#end - this.#start <= EXACT_BYTES) return unsigned(this.#message, this.#start, this.#end);
    return Number(BigInt.asIntN(64, long(this.#message, this.#start, this.#end)));
  }

  /** The numbers of a field that contains several, or the only number. */
  get varints(): readonly bigint[] {
    if (this.#type !== DELIMITED) this.#expect(VARINT);
    const numbers: bigint[] = [];
    const content = this.#message.subarray(this.#start, this.#end);
    for (let start = 0; start < content.length; ) {
      const end = varintEnd(content, start);
      numbers.push(long(content, start, end));
      start = end;
    }
    return numbers;
  }

  #expect(type: number): void {
    if (this.#type === type) return;
    throw new DecodeError(`field ${this.number} has wire type ${this.#type}, not ${type}`, this.#start);
  }
}

export function* fieldsOf(message: Buffer): Generator<Field> {
  let position = 0;
  while (position < message.length) {
    const { number, type, start, end } = fieldAt(message, position);
    if (type === GROUP_END) throw new DecodeError(`field ${number} ends a group that has not started`, position);
    yield new Field(number, type, message, start, end);
    position = end;
  }
}

function fieldAt(message: Buffer, position: number) {
  const tagEnd = varintEnd(message, position);
  const tag = unsigned(message, position, tagEnd);
  const [number, type] = [Math.trunc(tag / 8), tag % 8];
  if (number === 0) throw new DecodeError('a field has the number 0', position);
  const start = type === DELIMITED ? varintEnd(message, tagEnd) : tagEnd;
  const end = type === GROUP_START ? endOfGroup(message, start) : endOf(type, message, tagEnd, start);
  if (end > message.length) throw new DecodeError(`field ${number} is truncated`, position);
  return { number, type, start, end };
}

/** Returns the end of a field. `start` is the position of its content, which follows the length if there is one. */
function endOf(type: number, message: Buffer, tagEnd: number, start: number): number {
  if (type === VARINT) return varintEnd(message, start);
  if (type === FIXED64) return start + 8;
  if (type === DELIMITED) return start + unsigned(message, tagEnd, start);
  if (type === FIXED32) return start + 4;
  if (type === GROUP_END) return start;
  throw new DecodeError(`a field has the unknown wire type ${type}`, tagEnd);
}

/** Groups can contain groups. */
function endOfGroup(message: Buffer, start: number): number {
  let position = start;
  for (let depth = 1; depth > 0; ) {
    const tagEnd = varintEnd(message, position);
    const type = unsigned(message, position, tagEnd) % 8;
    if (type === GROUP_START) depth++;
    else if (type === GROUP_END) depth--;
    position =
      type === GROUP_START ? tagEnd : endOf(type, message, tagEnd, type === DELIMITED ? varintEnd(message, tagEnd) : tagEnd);
  }
  return position;
}

function varintEnd(message: Buffer, start: number): number {
  let end = start;
  while (((message[end] ?? 0) & 0x80) !== 0) end++;
  if (end >= message.length || end - start >= MAX_VARINT_BYTES) throw new DecodeError('a varint is truncated or too long', start);
  return end + 1;
}

function unsigned(message: Buffer, start: number, end: number): number {
  let value = 0;
  for (let i = end - 1; i >= start; i--) value = value * 128 + ((message[i] ?? 0) & 0x7f);
  return value;
}

function long(message: Buffer, start: number, end: number): bigint {
  let value = 0n;
  for (let i = end - 1; i >= start; i--) value = (value << 7n) | BigInt((message[i] ?? 0) & 0x7f);
  return BigInt.asUintN(64, value);
}
