/** Error codes that do not mean what their names say: steps of the protocol, and injected ones. */

/**
 * Whether the response to a request of `api`, such as `Produce`, is a failure. The coordinator also
 * uses error codes to tell a healthy client its next step.
 */
export function isFailure(api: string, errorName = 'NONE', isInjected = false): boolean {
  if (errorName === 'NONE') return false;

  const isProtocolStep =
    errorName === 'MEMBER_ID_REQUIRED' ||
    (errorName === 'REBALANCE_IN_PROGRESS' && api === 'Heartbeat');
  return isInjected || !isProtocolStep;
}

export const INJECTED_ERROR_REMEDY = 'Make the application handle this error, or remove the fault';
