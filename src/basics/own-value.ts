/** Looks up text from outside in a table. `table[key]` would also find `constructor`. */
export const getOwnValue = <T>(table: Readonly<Record<string, T>>, key: string): T | undefined =>
  Object.hasOwn(table, key) ? table[key] : undefined;
