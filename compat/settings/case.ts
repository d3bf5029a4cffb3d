/** A case: what clients and operators do with some settings of a cluster, and what they then observe. */
import type { Nodes, Shape } from '../nodes.ts';

/** Three brokers with the ids 1 to 3. Broker 1 is also the only controller, so cases restart broker 2 or 3. */
export interface ClusterPlan {
  /** Also the name of the file in `answers`. */
  readonly name: string;
  /** They override `THREE_BROKERS`. If they change, the cases must be recorded again. */
  readonly settings: readonly string[];
  /** Runs before the start, for files and ports. Its `settingsOf` adds to `settings`, and other fields replace the default. */
  prepare?(folder: string): Partial<Shape> | Promise<Partial<Shape>>;
  /** They run in this order on one cluster. Each one must also work alone, and leave all nodes running. */
  readonly cases: readonly Case[];
}

export interface CaseContext {
  readonly nodes: Nodes;
  /** The folder that `prepare` got. */
  readonly folder: string;
  /** Notes a count or an outcome, never a time. Each question may be answered once. */
  readonly answer: (question: string, answer: string | number | boolean) => void;
  /** Shuts a node down cleanly, starts it, and resolves when it responds. */
  readonly restart: (id: number) => Promise<void>;
}

export interface KnownDifference {
  /** A part of the questions whose answers differ. */
  readonly question: string;
  /** A sentence that a page in docs/reference must contain. */
  readonly reason: string;
}

export interface Case {
  readonly name: string;
  /** The broker settings whose effect the answers show. */
  readonly covers: readonly string[];
  readonly differences?: readonly KnownDifference[];
  run(context: CaseContext): Promise<void>;
}

export interface Suite {
  readonly clusters: readonly ClusterPlan[];
  /** Why settings need no case. A name that ends with `*` stands for all settings that begin like it. */
  readonly exemptions: readonly { readonly settings: readonly string[]; readonly reason: string }[];
}

export const joinSuites = (...suites: readonly Suite[]): Suite => ({
  clusters: suites.flatMap(({ clusters }) => clusters),
  exemptions: suites.flatMap(({ exemptions }) => exemptions),
});

/** Returns the settings that have neither a case nor an exemption. */
export function listUncovered(settings: readonly string[], { clusters, exemptions }: Suite): string[] {
  const covered = clusters.flatMap(({ cases }) => cases).flatMap(({ covers }) => covers);
  const patterns = [...covered, ...exemptions.flatMap((exemption) => exemption.settings)];
  return settings.filter(
    (name) => !patterns.some((pattern) => (pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern)),
  );
}
