/**
 * The cluster's topics, with the properties that coordinators need. Topics are part of a machine's
 * input.
 */
export interface Topic {
  readonly id: string;
  readonly name: string;
  /** The number of partitions. */
  readonly partitions: number;
  /** Racks of the brokers that hold the partition; brokers without a rack do not count. */
  racksOf(partition: number): readonly string[];
}

export interface TopicLookup {
  /** Grows with every change of the metadata. */
  readonly metadataRevision: number;
  getByName(name: string): Topic | undefined;
  getById(id: string): Topic | undefined;
}
