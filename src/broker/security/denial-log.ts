/**
 * Warns once of each distinct refusal by the authorizer. Used if the broker imitates another
 * cluster from a profile, because tests under `blumfeld run` and `blumfeld prove` print no report
 * that would show the refusals.
 */
import type { BrokerServices } from '../../api/context.ts';
import { truncateToLimitMemory } from '../../lab/client-errors.ts';
import { formatDenial } from '../../lab/explain/denials.ts';
import type { AuthorizationDenial } from '../../wire/acl.ts';

const MAX_WARNINGS = 20;

export function createDenialLogger(
  services: BrokerServices,
): (denial: AuthorizationDenial) => void {
  const log = services.loggers.getLogger('kafka.authorizer.logger');
  const loggedKeys = new Set<string>();

  return (denial) => {
    if (loggedKeys.size >= MAX_WARNINGS) return;

    const name = denial.name && truncateToLimitMemory(denial.name);
    const key = JSON.stringify([
      denial.requester.principal.name,
      denial.operation,
      denial.resourceType,
      name,
    ]);
    const message = loggedKeys.has(key) ? undefined : formatDenial({ ...denial, name }, services);
    if (message === undefined) return;

    loggedKeys.add(key);
    log.warn(message);
    if (loggedKeys.size === MAX_WARNINGS) {
      log.warn('further refusals by the ACLs are logged only with --log-level info');
    }
  };
}
