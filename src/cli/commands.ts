/** The commands by name. Each one is loaded on demand. */
import type { Command } from './framework/command.ts';

export const COMMAND_LOADERS = new Map<string, () => Promise<Command>>([
  ['init', async () => (await import('./project/init.ts')).INIT_COMMAND],
  ['start', async () => (await import('./start/start.ts')).START_COMMAND],
  ['cluster', async () => (await import('./cluster/cluster.ts')).CLUSTER_COMMAND],
  ['status', async () => (await import('./background/status.ts')).STATUS_COMMAND],
  ['stop', async () => (await import('./background/stop.ts')).STOP_COMMAND],
  ['run', async () => (await import('./run/run.ts')).RUN_COMMAND],
  ['check', async () => (await import('./check/check.ts')).CHECK_COMMAND],
  ['prove', async () => (await import('./prove/prove.ts')).PROVE_COMMAND],
  ['topic', async () => (await import('./client.ts')).TOPIC_COMMAND],
  ['produce', async () => (await import('./client.ts')).PRODUCE_COMMAND],
  ['consume', async () => (await import('./client.ts')).CONSUME_COMMAND],
  ['copy', async () => (await import('./client.ts')).COPY_COMMAND],
  ['group', async () => (await import('./client.ts')).GROUP_COMMAND],
  ['config', async () => (await import('./client.ts')).CONFIG_COMMAND],
  ['profile', async () => (await import('./client.ts')).PROFILE_COMMAND],
  ['schema', async () => (await import('./client.ts')).SCHEMA_COMMAND],
  ['schema-registry', async () => (await import('./client.ts')).SCHEMA_REGISTRY_COMMAND],
  ['console', async () => (await import('./client.ts')).CONSOLE_COMMAND],
  ['dump', async () => (await import('./dump/dump.ts')).DUMP_COMMAND],
  ['verify', async () => (await import('./verify/verify.ts')).VERIFY_COMMAND],
  ['export-quorum', async () => (await import('./export-quorum.ts')).EXPORT_QUORUM_COMMAND],
  ['explain', async () => (await import('./explain.ts')).EXPLAIN_COMMAND],
]);

export async function loadAllCommands(): Promise<ReadonlyMap<string, Command>> {
  const entries = [...COMMAND_LOADERS].map(async ([name, load]) => [name, await load()] as const);
  return new Map(await Promise.all(entries));
}
