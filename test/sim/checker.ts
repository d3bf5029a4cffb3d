/** The interface between a world and its checkers. */
import type { MetadataImage } from '../../src/machine/metadata/image.ts';
import type { Partition } from '../../src/partition/partition.ts';
import type { ClusterModel } from './cluster-model.ts';
import type { Environment } from './environment.ts';
import type { SimulatedNode } from './simulated-node.ts';

/** Checks one promise. It may read the disks of the nodes, and no fault hits these reads. */
export interface Checker {
  /** Runs after every step, so it has to be quick. */
  afterStep?(step: Step): void;
  /** Simulated logs are small, so most reads do not pause. With a large log, requests would see the state of this moment. */
  beforeLogRead?(): void;
  /** Runs at intervals, and at the end. */
  thoroughly?(): void;
  /** Runs when a node serves requests after its start. */
  onReady?(node: SimulatedNode): void;
  /** Runs when a fault may have lost acknowledged records, as the promises allow. */
  onLoss?(): void;
  /** Runs after the workload, while all nodes are healthy. */
  atEnd?(): void | Promise<void>;
}

export interface Replica {
  readonly node: SimulatedNode;
  readonly partition: Partition;
}

/** The nodes that a step has woken, and their replicas. */
export interface Step {
  readonly nodes: readonly SimulatedNode[];
  readonly replicas: readonly Replica[];
}

export interface Observed extends Environment {
  readonly nodes: readonly SimulatedNode[];
  readonly controllers: readonly SimulatedNode[];
  readonly brokers: readonly SimulatedNode[];
  readonly model: ClusterModel;
  readonly image: MetadataImage | undefined;
  replicas(): Replica[];
}

export class Observer {
  protected readonly world: Observed;

  constructor(world: Observed) {
    this.world = world;
  }
}
