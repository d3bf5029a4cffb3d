/**
 * The result of checking a token: the contents of a valid token, or the reason why it is rejected.
 */

export interface BearerToken {
  readonly name: string;
  readonly expiresAtMs: number;
}

/** Throws TokenRefused. */
export type TokenCheck = (token: string, nowMs: number) => BearerToken | Promise<BearerToken>;

/** `message` is only logged. The client receives only the status and the missing scope. */
export class TokenRefused extends Error {
  override readonly name = 'TokenRefused';
  readonly missingScope: string | undefined;

  constructor(message: string, missingScope?: string) {
    super(message);
    this.missingScope = missingScope;
  }
}
