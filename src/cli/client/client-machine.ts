/**
 * The network and files that the client commands use: this machine's, unless a command runs on
 * behalf of a container.
 */
import type { NameMapping } from '../../basics/name-mapping.ts';
import type { Network } from '../../world/network.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { NodeNetwork } from '../../world/node/node-network.ts';

interface ClientMachine {
  readonly network: Network;
  readonly files: NodeFiles;
  readonly testNames?: readonly NameMapping[] | undefined;
}

let otherMachine: ClientMachine | undefined;

/** Replaces the network and files for all later commands of this process. */
export function setClientMachine(machine: ClientMachine): void {
  otherMachine = machine;
}

export const getClientNetwork = (): Network => otherMachine?.network ?? new NodeNetwork();

export const getClientFiles = (): NodeFiles => otherMachine?.files ?? new NodeFiles();

/**
 * Returns the mappings of `blumfeld check --test-name` from the tests' names to production's. They
 * are set only in a process that stands in for a container, for its schema registry.
 */
export const getClientTestNames = (): readonly NameMapping[] | undefined => otherMachine?.testNames;
