/**
 * The messages of SCRAM (RFC 5802). The grammar is that of Apache Kafka's ScramMessages: only
 * ASCII, and no channel binding.
 */
import { ProtocolViolation } from '../../wire/protocol-violation.ts';

export interface ClientFirstMessage {
  readonly user: string;
  /** Empty unless the client requests to act as a specific user. */
  readonly authorizationId: string;
  readonly nonce: string;
  /** True if `user` is the id of a delegation token (KIP-48). */
  readonly isDelegationToken: boolean;
  /** The message without its GS2 header. Client and server both sign it. */
  readonly bareMessage: string;
}

export interface ClientFinalMessage {
  readonly nonce: string;
  readonly proof: Buffer;
  readonly messageWithoutProof: string;
}

const NAME_PATTERN = String.raw`(?:[\x01-\x2b\x2d-\x3c\x3e-\x7f]|=2C|=3D)+`;
const VALUE_PATTERN = String.raw`[\x01-\x2b\x2d-\x7f]+`;
const NONCE_PATTERN = String.raw`[\x21-\x2b\x2d-\x7e]+`;
const BASE64_PATTERN = '(?:[A-Za-z0-9/+]{4})*(?:[A-Za-z0-9/+]{3}=|[A-Za-z0-9/+]{2}==)?';
const EXTENSIONS_PATTERN = `(?:,[A-Za-z]+=${VALUE_PATTERN})*`;

const CLIENT_FIRST_PATTERN = new RegExp(
  `^n,(?:a=(${NAME_PATTERN}))?,((?:m=${VALUE_PATTERN},)?n=(${NAME_PATTERN}),r=(${NONCE_PATTERN})(${EXTENSIONS_PATTERN}))$`,
);

const CLIENT_FINAL_PATTERN = new RegExp(
  `^(c=${BASE64_PATTERN},r=(${NONCE_PATTERN})${EXTENSIONS_PATTERN}),p=(${BASE64_PATTERN})$`,
);

/** Returns undefined if the message is invalid. */
export function parseClientFirst(token: Buffer): ClientFirstMessage | undefined {
  const [, authorizationId = '', bareMessage, name, nonce, extensions = ''] =
    CLIENT_FIRST_PATTERN.exec(token.toString('utf8')) ?? [];
  if (bareMessage === undefined || name === undefined || nonce === undefined) return undefined;

  const user = name.replaceAll('=2C', ',').replaceAll('=3D', '=');
  const isToken = /,tokenauth=true(?:,|$)/i.test(extensions);
  return { user, authorizationId, nonce, isDelegationToken: isToken, bareMessage };
}

/** Returns undefined if the message is invalid. */
export function parseClientFinal(token: Buffer): ClientFinalMessage | undefined {
  const [, withoutProof, nonce, proof] = CLIENT_FINAL_PATTERN.exec(token.toString('utf8')) ?? [];
  if (withoutProof === undefined || nonce === undefined || proof === undefined) return undefined;
  return { nonce, proof: Buffer.from(proof, 'base64'), messageWithoutProof: withoutProof };
}

/**
 * XORs the client's signature with its proof, which gives the client key. Throws if the proof has
 * the wrong length; the connection then closes without a response, as in Apache Kafka.
 */
export function xor(signature: Buffer, proof: Buffer): Buffer {
  if (signature.length !== proof.length) {
    throw new ProtocolViolation(`a SCRAM proof of ${proof.length} bytes, not ${signature.length}`);
  }
  return Buffer.from(signature.map((byte, index) => byte ^ (proof[index] ?? 0)));
}
