/**
 * Authenticates a client on a listener with SASL. The client sends at most one ApiVersions, then
 * SaslHandshake, then the tokens of its mechanism. Anything else ends the connection.
 *
 * Source: Apache Kafka 4.4's SaslServerAuthenticator. This class keeps the order of its checks,
 * which determines which failures get a response, and which responses are delayed to slow down
 * password guessing.
 */
import { buildErrorResponse } from '../api/refusals/table.ts';
import type { ListenerSasl } from '../security/sasl.ts';
import type { Authentication, SaslIdentity } from '../security/sasl/authentication.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import {
  type ParsedRequestHeader,
  parseRequestHeader,
  encodeResponseFrame,
  type ServedApis,
  getServedApi,
  getResponseBodyPosition,
} from '../wire/header.ts';
import { MissingLogin, ProtocolViolation } from '../wire/protocol-violation.ts';
import { Reader } from '../wire/reader.ts';
import type { ResponseChunks, Dispatch, MutableConnection } from './dispatch.ts';

export interface AuthenticatorOptions {
  readonly sasl: ListenerSasl;
  readonly connection: MutableConnection & { clientId: string };
  readonly dispatch: Dispatch;
  readonly apis: ServedApis | undefined;
  /** The previous identity if the client reauthenticates. */
  readonly previousIdentity?: SaslIdentity | undefined;
}

/**
 * The response, and what happens after it. A `failure` closes the connection, immediately or after
 * the delay for failures.
 */
export interface AuthenticationStepResult {
  readonly response: ResponseChunks;
  readonly failure?: { readonly reason: string; readonly isDelayed: boolean };
}

const SASL_AUTHENTICATE_KEY = 36;
/**
 * Size, correlation id, error code and message: the fields before the token in a SaslAuthenticate
 * response of version 0.
 */
const TOKEN_POSITION_IN_RESPONSE = 12;

export class Authenticator {
  readonly authentication: Authentication;
  readonly #options: AuthenticatorOptions;
  #isApiVersionsAllowed: boolean;

  constructor(options: AuthenticatorOptions) {
    this.#options = options;
    this.authentication = options.sasl.authenticate(options.previousIdentity);
    this.#isApiVersionsAllowed = options.previousIdentity === undefined;
  }

  /**
   * Processes one frame. Throws DecodeError or ProtocolViolation if the connection has to close
   * immediately.
   */
  handleFrame(frame: Buffer): AuthenticationStepResult | Promise<AuthenticationStepResult> {
    if (!this.authentication.hasMechanism) return this.#handleHandshakeRequest(frame);
    return this.authentication.usesSaslAuthenticate
      ? this.#handleTokenRequest(frame)
      : this.#handleRawToken(frame);
  }

  #handleHandshakeRequest(
    frame: Buffer,
  ): AuthenticationStepResult | Promise<AuthenticationStepResult> {
    const header = parseRequestHeader(frame, this.#options.apis);
    this.#options.connection.clientId = header.clientId;

    const { name, api } = header.servedApi;
    if (name === 'saslHandshake') return this.#dispatchSaslRequest(header);
    if (name !== 'apiVersions') {
      throw new MissingLogin(
        `${api.name} arrived before SaslHandshake; does the client's security.protocol match the listener?`,
      );
    }
    if (!this.#isApiVersionsAllowed) {
      throw new ProtocolViolation('ApiVersions arrived where only SaslHandshake is allowed');
    }

    const onResponse = (response: ResponseChunks): AuthenticationStepResult => {
      // After an error, the client may try again, usually with a lower version.
      this.#isApiVersionsAllowed = readErrorCode(header, response) !== ErrorCode.NONE;
      return { response };
    };

    const response = this.#options.dispatch(header, this.#options.connection);
    return response instanceof Promise ? response.then(onResponse) : onResponse(response);
  }

  #handleTokenRequest(frame: Buffer): AuthenticationStepResult | Promise<AuthenticationStepResult> {
    const header = parseRequestHeader(frame, this.#options.apis);
    if (header.servedApi.name === 'saslAuthenticate') return this.#dispatchSaslRequest(header);
    return buildDelayedFailure(
      `it sent ${header.servedApi.api.name} before it was authenticated`,
      buildIllegalStateResponse(header),
    );
  }

  /**
   * After SaslHandshake version 0, the client sends raw tokens. Each is handled as a
   * SaslAuthenticate request of version 0, and answered without a header.
   */
  async #handleRawToken(token: Buffer): Promise<AuthenticationStepResult> {
    const servedApi = getServedApi(SASL_AUTHENTICATE_KEY);
    if (servedApi === undefined) throw new Error('SaslAuthenticate is not served');

    const sizePrefix = Buffer.alloc(4);
    sizePrefix.writeInt32BE(token.length);
    const body = new Reader(Buffer.concat([sizePrefix, token]));

    const outcome = await this.#dispatchSaslRequest({
      servedApi,
      apiVersion: 0,
      correlationId: 0,
      clientId: '',
      body,
    });
    if (outcome.failure !== undefined) return outcome;

    const { response = [] } = outcome;
    const responseFrame = Buffer.concat(response as readonly Buffer[]);
    return { response: [responseFrame.subarray(TOKEN_POSITION_IN_RESPONSE)] };
  }

  #dispatchSaslRequest(
    header: ParsedRequestHeader,
  ): AuthenticationStepResult | Promise<AuthenticationStepResult> {
    const response = this.#options.dispatch(header, this.#options.connection);
    return response instanceof Promise
      ? response.then((delayedResponse) => this.#buildStepResult(header, delayedResponse))
      : this.#buildStepResult(header, response);
  }

  #buildStepResult(
    header: ParsedRequestHeader,
    response: ResponseChunks,
  ): AuthenticationStepResult {
    const { failureMode, failureReason } = this.authentication;

    if (failureMode !== undefined) {
      return {
        response: failureMode === 'respondAfterDelay' ? response : undefined,
        failure: { reason: failureReason, isDelayed: failureMode !== 'closeImmediately' },
      };
    }

    // The authentication has not failed, but an interceptor, such as an injected fault, may have
    // replaced the response by an error.
    if (readErrorCode(header, response) !== ErrorCode.NONE) {
      return buildDelayedFailure('the response was an error', response);
    }
    return { response };
  }
}

function buildIllegalStateResponse({
  servedApi,
  apiVersion,
  correlationId,
  body,
}: ParsedRequestHeader): ResponseChunks {
  const request = servedApi.api.readRequest(body, apiVersion);
  const errorResponse = buildErrorResponse(
    servedApi.name,
    request,
    ErrorCode.ILLEGAL_SASL_STATE,
    apiVersion,
  );
  return encodeResponseFrame(servedApi.api, apiVersion, correlationId, errorResponse);
}

const buildDelayedFailure = (
  reason: string,
  response?: ResponseChunks,
): AuthenticationStepResult => ({
  response,
  failure: { reason, isDelayed: true },
});

/** Reads the error code of an encoded response, which is the first field of its body. */
const readErrorCode = (
  { servedApi, apiVersion }: ParsedRequestHeader,
  response: ResponseChunks = [],
): number =>
  (response[0] as Buffer).readInt16BE(getResponseBodyPosition(servedApi.api, apiVersion));
