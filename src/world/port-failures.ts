/** The reasons for which a port cannot be opened. */
import { getErrorMessage } from '../basics/thrown.ts';

export const isPortInUse = (error: unknown): boolean =>
  (error as { readonly code?: string } | undefined)?.code === 'EADDRINUSE';

const RESERVED_PORT_TEXT =
  'is reserved by Windows or by another process (`netsh interface ipv4 show excludedportrange protocol=tcp` lists the reserved ranges)';

/**
 * The error for a port that Windows refuses with EACCES. Windows has no privileged ports, but
 * reserves ranges of high ones for Hyper-V and WSL.
 */
export class ReservedPortError extends Error {
  readonly code = 'EACCES';

  constructor(port: number, cause: unknown) {
    super(`Port ${port} ${RESERVED_PORT_TEXT}`, { cause });
  }
}

const HOST_FAILURES: Readonly<Record<string, string>> = {
  EADDRNOTAVAIL: 'is not an address of this machine',
  ENOTFOUND: 'cannot be resolved',
  EAI_AGAIN: 'cannot be resolved, since no name server answers at the moment',
};

/**
 * Describes why listening failed, as the rest of a sentence that begins with the host. Undefined if
 * the host is not the cause.
 */
export const describeHostFailure = (error: unknown): string | undefined =>
  HOST_FAILURES[(error as { readonly code?: string } | undefined)?.code ?? ''];

/** Describes why listening failed, as the rest of a sentence that begins with the port. */
export function describePortFailure(error: unknown): string {
  if (isPortInUse(error)) return 'is in use by another process';
  if (error instanceof ReservedPortError) return RESERVED_PORT_TEXT;
  return `cannot be opened: ${getErrorMessage(error)}`;
}
