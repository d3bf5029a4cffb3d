import type { FakeFiles } from '../sim/fake-files.ts';

/** Gives the disk a cold page cache, and lets a test hold one asynchronous read while all else goes on. */
export function controlReads(files: FakeFiles) {
  let onRead = (): Promise<void> | undefined => undefined;
  const open = files.open.bind(files);
  files.open = (path, mode) => {
    const file = open(path, mode);
    return {
      ...file,
      isInMemory: () => false,
      cacheLater: async () => {
        await onRead();
        return false;
      },
      readLater: async (target, position) => {
        const bytesRead = await file.readLater(target, position);
        await onRead();
        return bytesRead;
      },
    };
  };

  return {
    /** Resolves when a read is held, with the function that ends it. */
    hold(skippedReads = 0): Promise<() => void> {
      return new Promise((onHeld) => {
        onRead = () => (skippedReads-- === 0 ? new Promise((release) => onHeld(release)) : undefined);
      });
    },
  };
}
