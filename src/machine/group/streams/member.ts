/** A member of a streams group. */
import { type EpochMember, newEpochMember } from '../epoch-group.ts';
import { NO_OWNED_TASKS, type OwnedTasks } from './tasks.ts';

/** Where the application answers queries for the state of its tasks. */
interface UserEndpoint {
  readonly host: string;
  readonly port: number;
}

/** `EpochMember` has the fields common to members of consumer, share and streams groups. */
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
  /** Tasks that the member still has to revoke. No other member gets them before that. */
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
