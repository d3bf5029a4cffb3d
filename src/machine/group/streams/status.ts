/** Status codes that a heartbeat response may contain. */
export const StreamsStatusCode = {
  STALE_TOPOLOGY: 0,
  MISSING_SOURCE_TOPICS: 1,
  INCORRECTLY_PARTITIONED_TOPICS: 2,
  MISSING_INTERNAL_TOPICS: 3,
  SHUTDOWN_APPLICATION: 4,
  ASSIGNMENT_DELAYED: 5,
  MISSING_CLIENT_TAGS: 6,
} as const;

export interface MemberStatus {
  readonly statusCode: (typeof StreamsStatusCode)[keyof typeof StreamsStatusCode];
  readonly statusDetail: string;
}
