/** reset-aim.js WITH_RESET_MS WITHOUT_RESET_MS: reports whether a reset takes less time than the short test of `ResetTest`. */
import { reportAim } from '../checks.ts';

const [withResetMs = NaN, withoutResetMs = NaN] = process.argv.slice(2).map(Number);
reportAim('the time that a reset adds to a short test', 100 * (withResetMs / withoutResetMs - 1), 100, '%');
