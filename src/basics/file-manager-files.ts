/**
 * Finder and Explorer leave these files in any folder that they show. macOS keeps the attributes of
 * NAME in `._NAME`, in archives and on disks that have no place for them.
 */
export const isFileManagerFile = (name: string): boolean =>
  name.startsWith('._') || ['.ds_store', 'thumbs.db', 'desktop.ini'].includes(name.toLowerCase());

/**
 * Drops the files that Finder and Explorer leave. Keeps folders whatever their name, because a
 * topic may be named `._orders`.
 */
export const withoutFileManagerFiles = <
  Entry extends { readonly name: string; readonly directory: boolean },
>(
  entries: readonly Entry[],
): Entry[] => entries.filter(({ name, directory }) => directory || !isFileManagerFile(name));
