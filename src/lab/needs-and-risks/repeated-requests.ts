/**
 * Recognizes a Produce or Fetch request for the same single topic as an earlier one of its
 * connection. It compares the bytes that name the topic, which costs far less than decoding.
 */
import type { Request } from '../../api/context.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';

/**
 * This many requests of a connection are always decoded. They show whether a producer sends only
 * one record, and where a consumer begins in each partition.
 */
const ALWAYS_DECODED_REQUESTS = 50;
const MAX_PATTERNS = 8;
const TOPIC_ID_BYTES = 16;
/**
 * The most bytes that a string's length prefix takes. Overestimating is safe: a pattern that is too
 * long only matches fewer requests.
 */
const STRING_LENGTH_BYTES = 3;
const ACKS_AND_TIMEOUT_BYTES = 6;

interface RequestPattern {
  readonly servedApi: ParsedRequestHeader['servedApi'];
  readonly apiVersion: number;
  /** The position of `bytes`, counted from the start of the request's body. */
  readonly position: number;
  readonly bytes: Uint8Array;
  readonly onRepeat: (() => void) | undefined;
}

export class RepeatedRequests {
  readonly #patterns: RequestPattern[] = [];
  #decodedCount = 0;

  /**
   * If the request matches a stored pattern, calls its `onRepeat` and returns true. Returns false
   * if the request has to be decoded.
   */
  handleIfRepeated(header: ParsedRequestHeader): boolean {
    for (const pattern of this.#patterns) {
      if (!matchesPattern(header, pattern)) continue;
      pattern.onRepeat?.();
      return true;
    }
    return false;
  }

  /**
   * Stores a pattern for later Produce requests with the same transactional id, acks, timeout and
   * topic. `onRepeat` is called for each match.
   */
  addProduce(header: ParsedRequestHeader, request: object, onRepeat?: () => void): void {
    const { transactionalId, topicData } = request as Request<'produce'>;
    const leadingBytes = measureString(transactionalId ?? '') + ACKS_AND_TIMEOUT_BYTES;
    this.#add(header, 0, leadingBytes + measureFirstTopic(header, topicData[0]?.name), onRepeat);
  }

  addFetch(header: ParsedRequestHeader, request: object): void {
    const [firstTopic] = (request as Request<'fetch'>).topics;
    const position = findFetchTopicsPosition(header.apiVersion);
    if (position !== undefined) {
      this.#add(header, position, measureFirstTopic(header, firstTopic?.topic));
    }
  }

  #add(header: ParsedRequestHeader, position: number, length: number, onRepeat?: () => void): void {
    this.#decodedCount++;
    if (this.#decodedCount < ALWAYS_DECODED_REQUESTS || this.#patterns.length >= MAX_PATTERNS) {
      return;
    }

    const { servedApi, apiVersion, body } = header;
    const start = body.position + position;
    const bytes = new Uint8Array(body.buffer.subarray(start, Math.min(start + length, body.end)));
    this.#patterns.push({ servedApi, apiVersion, position, bytes, onRepeat });
  }
}

function matchesPattern(
  { servedApi, apiVersion, body }: ParsedRequestHeader,
  pattern: RequestPattern,
): boolean {
  if (servedApi !== pattern.servedApi || apiVersion !== pattern.apiVersion) return false;

  const { bytes } = pattern;
  const { buffer } = body;
  const start = body.position + pattern.position;
  for (let i = 0; i < bytes.length; i++) {
    if (buffer[start + i] !== bytes[i]) return false;
  }
  return true;
}

const measureString = (text: string): number => STRING_LENGTH_BYTES + Buffer.byteLength(text);

/**
 * Returns the bytes of the topic count and of the first topic's name or id. A request with topic
 * ids has empty names.
 */
function measureFirstTopic({ servedApi, apiVersion }: ParsedRequestHeader, name = ''): number {
  const countBytes = apiVersion >= servedApi.api.flexibleFrom ? 1 : 4;
  return countBytes + (name === '' ? TOPIC_ID_BYTES : measureString(name));
}

/**
 * Returns the position of the topics in the body of a Fetch request, or undefined for an unknown
 * layout. Version 7 adds the session fields, and version 15 removes the replica id.
 */
function findFetchTopicsPosition(apiVersion: number): number | undefined {
  if (apiVersion < 4 || apiVersion > 18) return undefined;
  if (apiVersion < 7) return 17;
  return apiVersion < 15 ? 25 : 21;
}
