/**
 * Lists what ACLs, limits and logins have refused as `Harm` entries for reports. The source is
 * `clientErrors`, which every broker keeps.
 */
import { getErrorAdvice } from '../../inspect/explain/errors.ts';
import { ResourceType } from '../../wire/acl.ts';
import { ERROR_NAMES, type ErrorName } from '../../wire/generated/errors.ts';
import type { RunningBroker } from '../broker-access.ts';
import { getRefusedConnectionAdvice } from '../explain/connections.ts';
import { buildDenialReport } from '../explain/denials.ts';
import { createHarm, formatClient, type Harm } from './harm.ts';

const LIMIT_ERRORS: ReadonlySet<string> = new Set<ErrorName>([
  'MESSAGE_TOO_LARGE',
  'RECORD_LIST_TOO_LARGE',
  'OFFSET_METADATA_TOO_LARGE',
  'INVALID_COMMIT_OFFSET_SIZE',
  'INVALID_SESSION_TIMEOUT',
  'INVALID_TRANSACTION_TIMEOUT',
  'INVALID_REPLICATION_FACTOR',
  'GROUP_MAX_SIZE_REACHED',
  'POLICY_VIOLATION',
  'THROTTLING_QUOTA_EXCEEDED',
  'SHARE_SESSION_LIMIT_REACHED',
]);

const ERROR_BY_RESOURCE_TYPE = new Map<number, ErrorName>([
  [ResourceType.TOPIC, 'TOPIC_AUTHORIZATION_FAILED'],
  [ResourceType.GROUP, 'GROUP_AUTHORIZATION_FAILED'],
  [ResourceType.CLUSTER, 'CLUSTER_AUTHORIZATION_FAILED'],
  [ResourceType.TRANSACTIONAL_ID, 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED'],
]);

export const listRefusals = (runningBroker: RunningBroker): readonly Harm[] => [
  ...listAclRefusals(runningBroker),
  ...listLimitRefusals(runningBroker),
];

function listAclRefusals({ clientErrors, services }: RunningBroker): readonly Harm[] {
  const { denials, recentErrors } = clientErrors;
  return denials.flatMap((denial) => {
    const report = buildDenialReport(denial, services);
    if (report === undefined) return [];

    // Finds the client's error that belongs to the denial, because the authorizer does not know the
    // client id.
    const error = ERROR_BY_RESOURCE_TYPE.get(denial.resourceType);
    const clientError = recentErrors.find(
      ({ errorCode = 0, requester, topic, groupId, transactionalId }) =>
        ERROR_NAMES.get(errorCode) === error &&
        requester?.principal.name === denial.requester.principal.name &&
        [topic, groupId, transactionalId].includes(denial.name),
    );

    const { cause, evidence, remedy } = report;
    const clientText =
      clientError === undefined ? '' : `${formatClient(clientError.clientId)} got ${error}. `;
    return createHarm(
      { ...clientError, timeMs: denial.timeMs },
      {
        kind: 'refusal',
        isCertain: true,
        error,
        cause,
        evidence: `${clientText}${evidence}`,
        remedy,
      },
    );
  });
}

function listLimitRefusals({ clientErrors, services: { clock } }: RunningBroker): readonly Harm[] {
  return clientErrors.recentErrors.flatMap((clientError) => {
    const { closeReason, errorCode = NaN, clientId, reason, mistake, count, firstMs } = clientError;
    if (clientError.isInjected === true) return [];

    const error = ERROR_NAMES.get(errorCode);
    const limitAdvice =
      error !== undefined && LIMIT_ERRORS.has(error) ? getErrorAdvice(error) : undefined;
    const advice =
      closeReason === undefined
        ? limitAdvice
        : getRefusedConnectionAdvice(closeReason, clientError);
    if (advice === undefined) return [];

    const name = clientError.groupId ?? clientError.topic ?? clientError.transactionalId;
    const closeText = closeReason === 'unfinished' ? 'got no response' : 'was disconnected';
    const result = error === undefined ? closeText : `got ${error}`;
    const evidence = `${formatClient(clientId)} ${result}${name === undefined ? '' : ` for ${name}`}${formatReason(reason)}`;
    const timeMs = Math.round(clock.now() - clock.monotonic() + firstMs);
    return createHarm(
      { ...clientError, timeMs },
      {
        kind: 'refusal',
        isCertain: true,
        count,
        error,
        evidence,
        ...advice,
        ...(closeReason && mistake && { mistake }),
      },
    );
  });
}

/**
 * Returns the broker's error message as a suffix for a sentence, such as `: too large`; empty
 * without one.
 */
export const formatReason = (reason: string | undefined): string =>
  reason === undefined ? '' : `: ${reason.replace(/[.?]$/, '')}`;
