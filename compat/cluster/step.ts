/** The types of steps that run on a cluster. */
import type { ApiName } from '../../src/wire/generated/apis.ts';
import type { Nodes } from '../nodes.ts';

/**
 * Runs a tool. In its arguments, B1, B2 and B3 are replaced by the addresses of the brokers, C by the address of the controller,
 * and FILE by the path of a file with the content `file`.
 */
export interface ToolStep {
  readonly title: string;
  readonly main: string;
  readonly args: readonly string[];
  readonly file?: string;
  readonly masks?: readonly (readonly [pattern: RegExp, instead: string])[];
  /** Selects the output lines to compare. By default, all lines are compared. */
  readonly read?: (lines: string[]) => string[];
  /**
   * If set, repeats the step until its output matches, because changes take time in a cluster. The step fails after a timeout.
   */
  readonly until?: RegExp;
}

/** Stops, kills or starts a node. */
export interface NodeStep {
  readonly title: string;
  readonly node: number;
  readonly act: 'stop' | 'kill' | 'start';
}

/** Sends a request that no tool sends. */
export interface RequestStep {
  readonly title: string;
  readonly to: number;
  readonly api: ApiName;
  readonly version: number;
  readonly request: (known: Known) => object;
  /** Selects the part of the response to compare. By default, the whole response is compared. */
  readonly read?: (answer: object) => object;
  readonly masks?: ToolStep['masks'];
}

/** Sends several requests, or runs a client. Returns the result to compare. */
export interface PlayedStep {
  readonly title: string;
  readonly play: (nodes: Nodes, jars: string) => Promise<readonly string[]>;
}

/** Values that the cluster has generated, and that requests must contain. */
export interface Known {
  readonly clusterId: string;
  readonly topicIds: ReadonlyMap<string, string>;
}

export type Step = ToolStep | NodeStep | RequestStep | PlayedStep;
