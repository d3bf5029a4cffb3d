/** The cases of each suite. */
import { joinSuites } from './case.ts';
import { BROKER_CHANGES } from './cases/changes/all.ts';

export const SUITES = {
  limits: joinSuites(),

  changes: joinSuites(BROKER_CHANGES),
};
