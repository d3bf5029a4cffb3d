/** The messages with which a broker tells its clients that it has no active controller. */

/**
 * The start of the error message, by which clients recognise this case. The error code,
 * REQUEST_TIMED_OUT, has other causes, too.
 */
export const NO_ACTIVE_CONTROLLER_MESSAGE = 'no active controller';

/**
 * Part of the error message for a change whose outcome is unknown: the controller may have stored
 * it before it noticed the loss of its majority.
 */
export const MAY_TAKE_EFFECT_MESSAGE = 'the change may still take effect afterwards';
