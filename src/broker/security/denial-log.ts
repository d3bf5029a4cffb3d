/** With a profile, warns once of each refusal by the ACLs, because tests under `run` and `prove` print no report. */
import type { BrokerServices } from '../../api/context.ts';
import { truncateForStorage } from '../../lab/client-errors.ts';
import { formatDenial } from '../../lab/explain/denials.ts';
import type { AuthorizationDenial } from '../../wire/acl.ts';

const MOST_WARNINGS = 20;

export function denialLog(services: BrokerServices): (denial: AuthorizationDenial) => void {
  const log = services.loggers.getLogger('kafka.authorizer.logger');
  const logged = new Set<string>();
  return (denial) => {
    if (logged.size >= MOST_WARNINGS) return;
    const name = denial.name && truncateForStorage(denial.name);
    const key = JSON.stringify([denial.requester.principal.name, denial.operation, denial.resourceType, name]);
    const sentence = logged.has(key) ? undefined : formatDenial({ ...denial, name }, services);
    if (sentence === undefined) return;
    logged.add(key);
    log.warn(sentence);
    if (logged.size === MOST_WARNINGS) log.warn('further refusals by the ACLs are logged only with --log-level info');
  };
}
