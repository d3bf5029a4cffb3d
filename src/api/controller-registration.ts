/**
 * ControllerRegistration, version 0 (KIP-919): a controller reports its endpoints and features to
 * the active controller.
 */
import type { Handler } from './context.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { getDefaultErrorMessage } from './shared/error-text.ts';

export const controllerRegistration: Handler<'controllerRegistration'> = async (
  request,
  { controller },
) => {
  const { controllerId, incarnationId, listeners: endpoints, features } = request;
  const errorCode = await controller.submit('registerController', {
    controllerId,
    incarnationId,
    endpoints,
    features,
  });

  return {
    throttleTimeMs: 0,
    errorCode,
    errorMessage: errorCode === ErrorCode.NONE ? '' : getDefaultErrorMessage(errorCode),
  };
};
