/** Recognizes numbers that are valid, but were probably meant in another unit. */
import { formatDuration } from '../../basics/duration.ts';
import { warn } from '../framework/warn.ts';

/** The configs for which a value that is too low can delete records. */
const RETENTION_TIME_PATTERN = /(?:^|\.)(?:retention|compaction\.lag|segment|roll)\.ms$/;
const RETENTION_SIZE_PATTERN = /(?:^|\.)retention\.bytes$/;

export function warnAboutConfigUnits(configs: Iterable<readonly [string, unknown]>): void {
  for (const [name, text] of configs) {
    const value = Number(text);
    // People write 0 and 1 on purpose, for "as little as possible".
    if (!Number.isInteger(value) || value <= 1) continue;

    const isHoursInSeconds = value % 3600 === 0 && value % 60_000 !== 0;
    if (RETENTION_TIME_PATTERN.test(name) && (value < 1000 || isHoursInSeconds)) {
      warn(
        `${name}=${value} counts milliseconds, so it means ${formatDuration(value)}; for ${formatDuration(value * 1000)}, set ${name}=${value * 1000}`,
      );
    } else if (RETENTION_SIZE_PATTERN.test(name) && value < 1000) {
      warn(`${name}=${value} counts bytes; for ${value} MiB, set ${name}=${value * 2 ** 20}`);
    }
  }
}
