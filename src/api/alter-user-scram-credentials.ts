/**
 * AlterUserScramCredentials, version 0 (KIP-554): stores and deletes the SCRAM credentials with
 * which users authenticate.
 */
import type { Handler } from './context.ts';

export const alterUserScramCredentials: Handler<'alterUserScramCredentials'> = async (
  request,
  context,
) => ({
  throttleTimeMs: 0,
  results: await context.controller.submit('alterUserScramCredentials', request, context),
});
