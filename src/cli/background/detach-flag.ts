/** The flag `--detach` of `start` and `cluster`. Its code is loaded only if it is given. */
import { booleanFlag } from '../flags.ts';

export const DETACH_FLAGS = {
  detach: booleanFlag(
    'runs in [the background](command.md#the-background), and returns when clients can connect; `-d` for short',
    { short: 'd' },
  ),
};
