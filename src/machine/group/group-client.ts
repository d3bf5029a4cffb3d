/** The client that sent a request. */
export interface GroupClient {
  readonly apiVersion: number;
  /** Empty when the request header has none. */
  readonly clientId: string;
  /** IP address without port, such as 127.0.0.1. */
  readonly host: string;
  /**
   * The topics out of `topics` that the client may describe. If not set, the client may describe
   * all topics.
   */
  readonly filterDescribableTopics?:
    | ((topics: readonly string[]) => ReadonlySet<string>)
    | undefined;
  /**
   * Set if the request's regular expression has already been checked, because the check takes long.
   * `error` is null if it is valid.
   */
  readonly regexValidation?: { readonly error: string | null } | undefined;
}
