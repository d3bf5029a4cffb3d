/**
 * The result of checking a token: the contents of a valid token, or the reason why it is rejected.
 */

export interface BearerToken {
  readonly name: string;
  readonly expiresAtMs: number;
}

/**
 * Validates a token, and returns its user name and expiry time. Throws TokenRefused if it is
 * invalid.
 */
export type TokenCheck = (token: string, nowMs: number) => BearerToken | Promise<BearerToken>;

/**
 * The error for an invalid token. `message` is only logged; the client learns only that the token
 * is invalid, or which scope it lacks.
 */
export class TokenRefused extends Error {
  override readonly name = 'TokenRefused';
  readonly missingScope: string | undefined;

  constructor(message: string, missingScope?: string) {
    super(message);
    this.missingScope = missingScope;
  }
}
