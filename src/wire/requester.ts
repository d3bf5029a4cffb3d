/**
 * The client that has sent a request, maybe to another broker, which has forwarded it (KIP-590).
 */
export interface Principal {
  readonly type: string;
  readonly name: string;
  /**
   * True if the client has authenticated with a delegation token. Such a client cannot create
   * another token.
   */
  readonly tokenAuthenticated?: boolean | undefined;
}

export interface Requester {
  readonly principal: Principal;
  /** The client's address, without the port. */
  readonly host: string;
  readonly listenerName: string;
  /** Kafka's number: 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL. */
  readonly securityProtocol: number;
  /**
   * True if another broker has forwarded the request. `securityProtocol` is then the protocol of
   * that broker, not of the client.
   */
  readonly isForwarded?: boolean | undefined;
  /**
   * True if this node itself makes the request, with its own credentials. Never set for clients.
   */
  readonly isInternalRequest?: boolean | undefined;
}
