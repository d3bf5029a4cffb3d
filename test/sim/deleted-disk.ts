/** Checks that `stop --delete` removes all that a node has written, wherever its process has ended. */
import { deleteBrokerFiles } from '../../src/cli/background/broker-files.ts';
import { readKnownTopics } from '../../src/cli/background/own-partitions.ts';
import { parsePartitionDirectoryName } from '../../src/log/directories/partition-directory-name.ts';
import { readPartitionMetadata } from '../../src/log/directories/partition-metadata.ts';
import type { FakeFiles } from './fake-files.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { demand } from './violation.ts';

/** Changes `files`, so pass a copy. */
export async function checkDeletion(node: SimulatedNode, files: FakeFiles, moment: string): Promise<void> {
  const dataDirs = node.logDirectories.filter((path) => files.stat(path) !== undefined);
  const knownTopics = readKnownTopics(files, dataDirs);
  const removeFolderIfEmpty = (path: string): void => void (files.list(path).length === 0 && files.removeLater(path));

  for (const path of dataDirs) {
    await deleteBrokerFiles({ files, knownTopics, removeFolderIfEmpty }, path);

    // A stray whose topic the metadata does not know may be the user's, and does not hinder a start.
    const isUnknownStray = (name: string): boolean => {
      const folder = parsePartitionDirectoryName(name);
      if (folder?.state !== 'stray') return false;
      if (knownTopics?.image.partition(folder.topic, folder.partition) === undefined) return true;

      // A topic may have been created again, and the records of its former id deleted from the metadata log.
      const topicId = readPartitionMetadata(files, `${path}/${name}`);
      return topicId !== undefined && !knownTopics.nameByTopicId.has(topicId);
    };
    // A power cut may damage this file until the first start has synced it. It then looks like the user's.
    const isTornGitignore = (name: string): boolean => name === '.gitignore' && node.hasDiedInStart && node.mayHaveLostFiles;
    const describe = ({ name, directory }: { name: string; directory: boolean }): string =>
      directory
        ? `${name} with ${files
            .list(`${path}/${name}`)
            .map((entry) => entry.name)
            .join()}`
        : name;
    // Git has to go on ignoring such a stray.
    const keepsGitignore = files.list(path).some(({ name }) => isUnknownStray(name));
    const mayStay = (name: string): boolean =>
      isUnknownStray(name) || isTornGitignore(name) || (name === '.gitignore' && keepsGitignore);
    const leftEntries = files.list(path).filter(({ name }) => !mayStay(name));
    demand(
      leftEntries.length === 0,
      () => `stop --delete leaves this in ${path} of node ${node.id} ${moment}: ${leftEntries.map(describe).join('; ')}`,
    );
  }
}
