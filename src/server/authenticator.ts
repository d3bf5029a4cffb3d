/**
 * Authenticates a client on a listener with SASL. The client sends at most one ApiVersions, then SaslHandshake, then the tokens
 * of its mechanism. Anything else ends the connection.
 *
 * Source: Apache Kafka 4.4's SaslServerAuthenticator. This class keeps the order of its checks, which determines which failures
 * get a response, and which responses are delayed to slow down password guessing.
 */
import { refusalOf } from '../api/refusals/table.ts';
import type { ListenerSasl } from '../security/sasl.ts';
import type { Authentication, Identity } from '../security/sasl/authentication.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { type RequestHead, readHead, responseFrame, type ServedApis, servedApi } from '../wire/header.ts';
import { ProtocolViolation } from '../wire/protocol-violation.ts';
import { Reader } from '../wire/reader.ts';
import type { Answer, Dispatch, MutableConnection } from './dispatch.ts';

export interface AuthenticatorOptions {
  readonly sasl: ListenerSasl;
  readonly connection: MutableConnection & { clientId: string };
  readonly dispatch: Dispatch;
  readonly apis: ServedApis | undefined;
  /** The previous identity if the client reauthenticates. */
  readonly before?: Identity | undefined;
}

/** The response, and what happens after it. A `failure` closes the connection, immediately or after the delay for failures. */
export interface Outcome {
  readonly answer: Answer;
  readonly failure?: { readonly reason: string; readonly isDelayed: boolean };
}

const SASL_AUTHENTICATE_KEY = 36;
/** Size, correlation id, error code and message: the fields before the token in a SaslAuthenticate response of version 0. */
const BEFORE_TOKEN_BYTES = 12;

export class Authenticator {
  readonly authentication: Authentication;
  readonly #o: AuthenticatorOptions;
  #mayAskVersions: boolean;

  constructor(options: AuthenticatorOptions) {
    this.#o = options;
    this.authentication = options.sasl.authenticate(options.before);
    this.#mayAskVersions = options.before === undefined;
  }

  /** Processes one frame. Throws DecodeError or ProtocolViolation if the connection has to close immediately. */
  take(frame: Buffer): Outcome | Promise<Outcome> {
    if (!this.authentication.isAgreed) return this.#takeRequest(frame);
    return this.authentication.hasHeaders ? this.#takeToken(frame) : this.#takeRawToken(frame);
  }

  #takeRequest(frame: Buffer): Outcome | Promise<Outcome> {
    const head = readHead(frame, this.#o.apis);
    this.#o.connection.clientId = head.clientId;
    const { name, api } = head.served;
    if (name === 'saslHandshake') return this.#ask(head);
    if (name !== 'apiVersions')
      throw new ProtocolViolation(
        `${api.name} arrived before SaslHandshake; does the client's security.protocol match the listener?`,
      );
    if (!this.#mayAskVersions) throw new ProtocolViolation('ApiVersions arrived where only SaslHandshake is allowed');
    const answered = (answer: Answer): Outcome => {
      this.#mayAskVersions = errorIn(answer) !== ErrorCode.NONE;
      return { answer };
    };
    const answer = this.#o.dispatch(head, this.#o.connection);
    return answer instanceof Promise ? answer.then(answered) : answered(answer);
  }

  #takeToken(frame: Buffer): Outcome | Promise<Outcome> {
    const head = readHead(frame, this.#o.apis);
    if (head.served.name === 'saslAuthenticate') return this.#ask(head);
    return failed(`it sent ${head.served.api.name} before it was authenticated`, outOfTurn(head));
  }

  /** Raw tokens correspond to requests and responses of version 0 without headers. */
  async #takeRawToken(token: Buffer): Promise<Outcome> {
    const served = servedApi(SASL_AUTHENTICATE_KEY);
    if (served === undefined) throw new Error('SaslAuthenticate is not served');
    const size = Buffer.alloc(4);
    size.writeInt32BE(token.length);
    const body = new Reader(Buffer.concat([size, token]));
    const outcome = await this.#ask({ served, apiVersion: 0, correlationId: 0, clientId: '', body });
    const { answer = [] } = outcome;
    return outcome.failure !== undefined
      ? outcome
      : { answer: [Buffer.concat(answer as readonly Buffer[]).subarray(BEFORE_TOKEN_BYTES)] };
  }

  #ask(head: RequestHead): Outcome | Promise<Outcome> {
    const answer = this.#o.dispatch(head, this.#o.connection);
    return answer instanceof Promise ? answer.then((late) => this.#outcome(head, late)) : this.#outcome(head, answer);
  }

  #outcome({ served, apiVersion }: RequestHead, answer: Answer): Outcome {
    const { failure, reason } = this.authentication;
    // A layer, such as an injected fault, may have replaced the response by an error.
    if (failure === undefined && errorIn(answer, apiVersion >= served.api.flexibleFrom) !== ErrorCode.NONE)
      return failed('the response was an error', answer);
    if (failure === undefined) return { answer };
    return { answer: failure === 'reported' ? answer : undefined, failure: { reason, isDelayed: failure !== 'abrupt' } };
  }
}

function outOfTurn({ served, apiVersion, correlationId, body }: RequestHead): Answer {
  const request = served.api.readRequest(body, apiVersion);
  const refusal = refusalOf(served.name, request, ErrorCode.ILLEGAL_SASL_STATE, apiVersion);
  return responseFrame(served.api, apiVersion, correlationId, refusal);
}

const failed = (reason: string, answer?: Answer): Outcome => ({ answer, failure: { reason, isDelayed: true } });

/** The error code follows the size, the correlation id, and the tagged fields of a flexible header. */
const errorIn = (answer: Answer = [], isFlexible = false): number => (answer[0] as Buffer).readInt16BE(isFlexible ? 9 : 8);
