import { ErrorCode } from './generated/errors.ts';

/** An error in a response. */
export interface ApiError {
  readonly error: ErrorCode;
  /** Error message for the client; null when Kafka sends none. */
  readonly message: string | null;
}

export const createApiError = (error: ErrorCode, message: string | null): ApiError => ({
  error,
  message,
});

export const createInvalidRequestError = (message: string): ApiError => ({
  error: ErrorCode.INVALID_REQUEST,
  message,
});

export const createInvalidConfigError = (message: string): ApiError => ({
  error: ErrorCode.INVALID_CONFIG,
  message,
});
