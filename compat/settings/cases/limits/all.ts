/** The cases in which clients exhaust a limit. */
import type { Suite } from '../../case.ts';
import { CONNECTIONS } from './connections.ts';
import { EXEMPTIONS } from './exemptions.ts';
import { GROUPS } from './groups.ts';
import { SIZES } from './sizes.ts';

export const LIMITS: Suite = { clusters: [CONNECTIONS, SIZES, GROUPS], exemptions: EXEMPTIONS };
