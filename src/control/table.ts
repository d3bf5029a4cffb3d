/**
 * All operations of the control interface. The first operation with a matching method and path
 * handles a request.
 */
import type { Operation } from './operation.ts';
import { ACL_OPERATIONS } from './operations/acls.ts';
import { BROKER_IDENTITY_OPERATIONS } from './operations/broker.ts';
import { BROKERS_OPERATIONS } from './operations/brokers.ts';
import { CLUSTER_OPERATIONS } from './operations/cluster.ts';
import { SNAPSHOT_OPERATIONS } from './operations/snapshots.ts';
import { EXPIRING_RECORDS_OPERATIONS } from './operations/expiring.ts';
import { EXPLAIN_OPERATIONS } from './operations/explain.ts';
import { FAULT_OPERATIONS } from './operations/faults.ts';
import { GROUP_OPERATIONS } from './operations/groups.ts';
import { HEALTH_OPERATIONS } from './operations/health.ts';
import { METRICS_OPERATIONS } from './operations/metrics.ts';
import { PRODUCING_OPERATIONS } from './operations/producing.ts';
import { QUOTA_OPERATIONS } from './operations/quotas.ts';
import { REQUEST_OPERATIONS } from './operations/requests.ts';
import { MESSAGE_OPERATIONS } from './operations/messages.ts';
import { TIME_OPERATIONS } from './operations/time.ts';
import { SCHEMA_OPERATIONS } from './operations/schemas.ts';
import { SETTINGS_OPERATIONS } from './operations/settings.ts';
import { TOPIC_OPERATIONS } from './operations/topics.ts';
import { TRANSACTION_OPERATIONS } from './operations/transactions.ts';
import { USER_OPERATIONS } from './operations/users.ts';
import { WAIT_FOR_CONDITION_OPERATIONS } from './operations/waiting.ts';

export const CONTROL_OPERATIONS: readonly Operation[] = [
  HEALTH_OPERATIONS,
  METRICS_OPERATIONS,
  BROKER_IDENTITY_OPERATIONS,
  SNAPSHOT_OPERATIONS,
  FAULT_OPERATIONS,
  PRODUCING_OPERATIONS,
  REQUEST_OPERATIONS,
  TOPIC_OPERATIONS,
  GROUP_OPERATIONS,
  MESSAGE_OPERATIONS,
  TRANSACTION_OPERATIONS,
  SCHEMA_OPERATIONS,
  WAIT_FOR_CONDITION_OPERATIONS,
  TIME_OPERATIONS,
  EXPLAIN_OPERATIONS,
  EXPIRING_RECORDS_OPERATIONS,
  SETTINGS_OPERATIONS,
  BROKERS_OPERATIONS,
  CLUSTER_OPERATIONS,
  USER_OPERATIONS,
  ACL_OPERATIONS,
  QUOTA_OPERATIONS,
].flat();
