/** Orders texts by their UTF-16 units, as Java does, and not by a locale. */
export const compareStrings = (a: string, b: string): number => (a < b ? -1 : Number(a > b));
