/**
 * Logs that the computed assignment of a consumer group is not stored. No request waits for this
 * write, so nothing else tells why the members get no partitions. Source: Apache Kafka's
 * CoordinatorExecutorImpl, which also logs a lack of replicas as an error.
 */
import { LogLineLimit } from '../basics/log-line-limit.ts';
import { formatCountWithNoun } from '../basics/plural.ts';
import { toCoordinatorError } from '../host/coordinator-result.ts';
import type { UnstoredAssignment } from '../host/groups/group-coordinator.ts';
import type { Logger } from '../server/logger.ts';
import { ERROR_NAMES, ErrorCode } from '../wire/generated/errors.ts';
import type { Clock } from '../world/clock.ts';

/**
 * These errors are not logged: the coordinator has moved, and the one that loads the group next
 * computes the assignment again.
 */
const ERRORS_OF_FORMER_COORDINATORS: readonly ErrorCode[] = [
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
];

export function createUnstoredAssignmentLogger(
  log: Logger,
  clock: Clock,
): (assignment: UnstoredAssignment) => void {
  const limit = new LogLineLimit(clock);

  return ({ groupId, memberCount, partition, error }) => {
    if (ERRORS_OF_FORMER_COORDINATORS.includes(toCoordinatorError(error))) return;
    if (!limit.claim(`${error} ${groupId}`)) return;

    const members = formatCountWithNoun(memberCount, 'member');
    const problem = `the assignment of group ${groupId} with ${members} is not stored in ${partition.name}: ${ERROR_NAMES.get(error)}`;

    if (error === ErrorCode.MESSAGE_TOO_LARGE) {
      const { maxMessageBytes } = partition.log.config;
      log.error(`${problem}; raise max.message.bytes of this topic, which is ${maxMessageBytes}`);
    } else if (error === ErrorCode.RECORD_LIST_TOO_LARGE) {
      const { segmentBytes } = partition.log.config;
      log.error(`${problem}; raise segment.bytes of this topic, which is ${segmentBytes}`);
    } else {
      log.warn(`${problem}; check the ISR of this partition`);
    }
  };
}
