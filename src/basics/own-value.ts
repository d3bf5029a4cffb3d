/**
 * Looks up an untrusted key in a table. `table[key]` would also find inherited members such as
 * `constructor`.
 */
export const getOwnValue = <T>(table: Readonly<Record<string, T>>, key: string): T | undefined =>
  Object.hasOwn(table, key) ? table[key] : undefined;
