/**
 * `blumfeld dump FILE [--json]`: prints the contents of a file in a data directory. With --json,
 * prints one JSON value per line.
 */
import { once } from 'node:events';
import { basename, dirname, resolve } from 'node:path';
import {
  escapeJsonControlCharacters,
  escapeMultilineText,
} from '../../basics/control-characters.ts';
import { parsePartitionDirectoryName } from '../../log/directories/partition-directory-name.ts';
import { parseOffsetFromFileName } from '../../log/segments/segment-names.ts';
import type { Files } from '../../world/files.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import {
  dumpOffsetIndex,
  dumpProducerSnapshot,
  dumpTimeIndex,
  dumpTransactionIndex,
} from './index-file.ts';
import type { DumpItem } from './item.ts';
import { dumpLog } from './log-file.ts';
import { dumpJson, dumpLeaderEpochs, dumpOffsetCheckpoint, dumpProperties } from './text.ts';
import { booleanFlag } from '../framework/flags.ts';
import { defineCommand, describeErrorAsMessageOnly } from '../framework/command.ts';
import { CLUSTER_METADATA_TOPIC } from '../../wire/topic-name.ts';
import { CLEAN_SHUTDOWN_FILE } from '../../log/directories/clean-shutdown.ts';
import {
  CLEANER_CHECKPOINT_FILE,
  HIGH_WATERMARK_FILE,
  LOG_START_FILE,
  RECOVERY_POINT_FILE,
} from '../../log/directories/checkpoints.ts';
import { LEGACY_BOOTSTRAP_FILE } from '../../log/directories/metadata-topic.ts';
import { getOwnValue } from '../../basics/own-value.ts';

/**
 * Suffixes of files that are being written, replaced or deleted. The suffix does not change the
 * format of the file.
 */
const TEMPORARY_SUFFIX_PATTERN = /\.(deleted|cleaned|swap|part|tmp)$/;

type FileDumper = (
  files: Files,
  path: string,
  baseOffset: number,
  topic: string | undefined,
) => Iterable<DumpItem>;

const DUMPER_BY_SUFFIX: { readonly [suffix: string]: FileDumper } = {
  '.log': (files, path, _, topic) => dumpLog(files, path, topic),
  '.checkpoint': (files, path) => dumpLog(files, path, CLUSTER_METADATA_TOPIC),
  '.index': dumpOffsetIndex,
  '.timeindex': dumpTimeIndex,
  '.txnindex': dumpTransactionIndex,
  '.snapshot': (files, path) => dumpProducerSnapshot(files, path),
};

const DUMPER_BY_FILE_NAME: { readonly [name: string]: FileDumper } = {
  // Apache Kafka's kafka-storage wrote this file before release 4.4.
  [LEGACY_BOOTSTRAP_FILE]: (files, path) => dumpLog(files, path, CLUSTER_METADATA_TOPIC),
  'leader-epoch-checkpoint': dumpLeaderEpochs,
  [RECOVERY_POINT_FILE]: dumpOffsetCheckpoint,
  [HIGH_WATERMARK_FILE]: dumpOffsetCheckpoint,
  [LOG_START_FILE]: dumpOffsetCheckpoint,
  [CLEANER_CHECKPOINT_FILE]: dumpOffsetCheckpoint,
  'partition.metadata': dumpProperties,
  'meta.properties': dumpProperties,
  'quorum-state': dumpJson,
  [CLEAN_SHUTDOWN_FILE]: dumpJson,
};

/**
 * Yields the contents of a file, whose name selects the format. Throws an Error if the file is
 * damaged or of an unknown kind.
 */
export function* dumpItems(files: Files, path: string): Generator<DumpItem> {
  const name = basename(path).replace(TEMPORARY_SUFFIX_PATTERN, '');
  const offset = parseOffsetFromFileName(name.replace('-', '.'));
  const suffix = name.slice(name.lastIndexOf('.'));
  const dumpFile =
    getOwnValue(DUMPER_BY_FILE_NAME, name) ??
    (offset === undefined ? undefined : DUMPER_BY_SUFFIX[suffix]);
  if (dumpFile === undefined) {
    const supportedFiles = [
      ...Object.keys(DUMPER_BY_SUFFIX).map((knownSuffix) => `OFFSET${knownSuffix}`),
      ...Object.keys(DUMPER_BY_FILE_NAME),
    ].join(', ');
    throw new Error(`${path} cannot be dumped; supported files: ${supportedFiles}`);
  }

  const topic = parsePartitionDirectoryName(basename(dirname(path)))?.topic;
  yield* dumpFile(files, path, offset ?? 0, topic);
}

export const DUMP_COMMAND = defineCommand({
  usage: 'FILE [--json]',
  description: 'prints a log, index, snapshot or checkpoint file',
  flags: {
    json: booleanFlag('prints one JSON value per line, with keys and values in hexadecimal'),
  },
  describeError: describeErrorAsMessageOnly,
  async run({ values: { json: asJson }, positionals: [path, ...extraArgs] }) {
    if (path === undefined || extraArgs.length > 0) {
      throw new Error('blumfeld dump FILE [--json] takes one file');
    }

    // A reader such as `head` may close the pipe early.
    let isClosed = false;
    process.stdout.on('error', () => {
      isClosed = true;
    });

    for (const { text, json } of dumpItems(new NodeFiles(), resolve(path))) {
      if (isClosed) return 0;

      const line = asJson
        ? escapeJsonControlCharacters(JSON.stringify(json))
        : escapeMultilineText(text);
      if (!process.stdout.write(`${line}\n`)) {
        await once(process.stdout, 'drain').catch(() => undefined);
      }
    }
    return 0;
  },
});
