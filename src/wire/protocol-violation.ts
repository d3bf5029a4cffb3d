/**
 * Thrown when a client violates the protocol. server/connection catches this error, and closes the
 * connection. A forwarded request gets an error in its Envelope response instead.
 */
export class ProtocolViolation extends Error {
  override readonly name = 'ProtocolViolation';
  /** The client id in the request header; empty if it could not be read. */
  readonly clientId: string;

  constructor(message: string, clientId = '') {
    super(message);
    this.clientId = clientId;
  }
}

/**
 * The size of a request is out of range. The client may speak another protocol, whose first bytes
 * were read as a size.
 */
export class ImpossibleSize extends ProtocolViolation {
  readonly sizeInBytes: number;

  constructor(sizeInBytes: number, messageSuffix: string) {
    super(`frame of ${sizeInBytes} bytes${messageSuffix}`);
    this.sizeInBytes = sizeInBytes;
  }
}

/**
 * A Produce request with acks=0 has failed. `response` is what the producer would have got with
 * other acks.
 */
export class UnreportedError extends ProtocolViolation {
  readonly response: object;

  constructor(message: string, response: object) {
    super(message);
    this.response = response;
  }
}

/** A client of a listener with SASL has sent a request instead of logging in. */
export class MissingLogin extends ProtocolViolation {}
