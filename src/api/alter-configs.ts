/**
 * AlterConfigs, versions 0 to 2: replaces all configs of a resource. A config that is missing from
 * the request returns to its default.
 *
 * IncrementalAlterConfigs replaces this API (KIP-339) and has the same rules and errors.
 */
import type { Handler } from './context.ts';

export const alterConfigs: Handler<'alterConfigs'> = async (request, context) => ({
  throttleTimeMs: 0,
  responses: await context.controller.submit('alterConfigs', request, context),
});
