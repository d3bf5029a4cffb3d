/**
 * Marks work that nobody awaits. The work has to handle every failure that input can cause, such as
 * a request, a setting, stored bytes, a disk or another node. A rejection is then a violated
 * invariant. It stays unhandled on purpose, so that the process stops.
 */
export function assertNeverRejects(_work: unknown): void {}
