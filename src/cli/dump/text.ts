/** Dumps text files: checkpoints as entries, properties as names and values. */
import { readCheckpoint } from '../../log/files/checkpoint-file.ts';
import type { Files } from '../../world/files.ts';
import { type DumpItem, createDumpItem } from './item.ts';

function readCheckpointEntries(files: Files, path: string): string[][] {
  const entries = readCheckpoint(files, path);
  if (entries === undefined) {
    throw new Error(
      `${path} is damaged: its version is not 0, or the number of lines does not match`,
    );
  }
  return entries;
}

export function* dumpOffsetCheckpoint(files: Files, path: string): Generator<DumpItem> {
  for (const [topic, partition, offset] of readCheckpointEntries(files, path)) {
    yield createDumpItem({ topic, partition: Number(partition), offset: Number(offset) });
  }
}

export function* dumpLeaderEpochs(files: Files, path: string): Generator<DumpItem> {
  for (const [epoch, startOffset] of readCheckpointEntries(files, path)) {
    yield createDumpItem({ epoch: Number(epoch), startOffset: Number(startOffset) });
  }
}

/** Reads `name=value` and `name: value` lines; skips comments. */
export function* dumpProperties(files: Files, path: string): Generator<DumpItem> {
  const fields: { [name: string]: string } = {};
  for (const text of files.readFile(path).toString('utf8').split(/\r?\n/)) {
    const [, name, value] = /^\s*([^#!\s=:][^\s=:]*)\s*[=:]\s*(.*?)\s*$/.exec(text) ?? [];
    if (name !== undefined) fields[name] = value ?? '';
  }
  yield createDumpItem(fields);
}

export function* dumpJson(files: Files, path: string): Generator<DumpItem> {
  const text = files.readFile(path).toString('utf8');
  yield { text: text.trim(), json: parseJsonFile(text, path) };
}

function parseJsonFile(text: string, path: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    throw new Error(`${path} is damaged: it is not valid JSON`);
  }
}
