/** The cases of each suite. */
import { joinSuites } from './case.ts';

export const SUITES = {
  limits: joinSuites(),

  changes: joinSuites(),
};
