/** The cases of each suite. */
import { joinSuites } from './case.ts';
import { BROKER_CHANGES } from './cases/changes/all.ts';
import { SECURITY_CHANGES } from './cases/changes/security.ts';
import { LIMITS } from './cases/limits/all.ts';

export const SUITES = {
  limits: LIMITS,

  changes: joinSuites(BROKER_CHANGES, SECURITY_CHANGES),
};
