/**
 * Envelope, version 0 (KIP-590): a broker forwards a client's whole request, and gets the whole
 * response, with its header.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';

const IPV4_ADDRESS_BYTES = 4;
const IPV6_ADDRESS_BYTES = 16;

export const envelope: Handler<'envelope'> = async (
  { requestData, requestPrincipal, clientHostAddress },
  { answerForwarded, connection, controller },
) => {
  if (answerForwarded === undefined) {
    return { responseData: null, errorCode: ErrorCode.UNSUPPORTED_VERSION };
  }

  const isAddressValid =
    clientHostAddress.length === IPV4_ADDRESS_BYTES ||
    clientHostAddress.length === IPV6_ADDRESS_BYTES;
  if (requestPrincipal === null || !isAddressValid) {
    return { responseData: null, errorCode: ErrorCode.INVALID_REQUEST };
  }

  // NOT_CONTROLLER goes into the Envelope's own error code, not into the inner response, because
  // only then does the broker try another controller.
  if (!controller.isActive) return { responseData: null, errorCode: ErrorCode.NOT_CONTROLLER };

  const responseOrError = await answerForwarded(
    requestData,
    { principal: requestPrincipal, address: clientHostAddress },
    connection,
  );
  return typeof responseOrError === 'number'
    ? { responseData: null, errorCode: responseOrError }
    : { responseData: responseOrError, errorCode: ErrorCode.NONE };
};
