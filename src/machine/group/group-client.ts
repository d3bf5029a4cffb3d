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
   * The result of checking the request's `subscribedTopicRegex` in advance, which is done for
   * expressions that are slow to compile. `error` is null if the expression is valid.
   */
  readonly regexValidation?: { readonly error: string | null } | undefined;
}
