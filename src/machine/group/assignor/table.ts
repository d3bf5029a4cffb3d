/** The server-side assignors, by the names that consumers and `group.consumer.assignors` use. */
import type { Assignor } from './assignor.ts';
import { assignRanges } from './range.ts';
import { assignUniformly } from './uniform.ts';

const ASSIGNORS: ReadonlyMap<string, Assignor> = new Map([
  ['uniform', assignUniformly],
  ['range', assignRanges],
]);

export const findAssignor = (name: string): Assignor | undefined => ASSIGNORS.get(name);
