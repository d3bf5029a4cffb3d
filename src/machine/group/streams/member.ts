/** A member of a streams group. */
import { type EpochMember, newEpochMember } from '../epoch-group.ts';
import { NO_OWNED_TASKS, type OwnedTasks } from './tasks.ts';

/** Where the application answers queries for the state of its tasks. */
interface UserEndpoint {
  readonly host: string;
  readonly port: number;
}

/**
 * Adds the fields of streams groups to `EpochMember`, which has those that members of consumer and
 * share groups have too.
 */
export interface StreamsMember extends EpochMember {
  readonly topologyEpoch: number;
  /**
   * The application process in which the member runs. Members of one process never have the same
   * task.
   */
  readonly processId: string;
  readonly userEndpoint: UserEndpoint | null;
  readonly clientTags: ReadonlyMap<string, string>;
  readonly assignedTasks: OwnedTasks;
  /** Tasks that the member still has to revoke. It counts as their owner until then. */
  readonly tasksPendingRevocation: OwnedTasks;
}

export function newStreamsMember(memberId: string): StreamsMember {
  return {
    ...newEpochMember(memberId),
    previousEpoch: 0,
    topologyEpoch: -1,
    processId: '',
    userEndpoint: null,
    clientTags: new Map(),
    assignedTasks: NO_OWNED_TASKS,
    tasksPendingRevocation: NO_OWNED_TASKS,
  };
}
