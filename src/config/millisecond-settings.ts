/** Broker configs that exist in several units of time. */

/**
 * Each row has a config in hours or minutes, its counterpart in milliseconds, and the factor. The
 * largest unit comes first, because a smaller one overrides it.
 */
const MILLISECOND_CONVERSIONS = [
  ['log.retention.hours', 'log.retention.ms', 3_600_000],
  ['log.retention.minutes', 'log.retention.ms', 60_000],
  ['log.roll.hours', 'log.roll.ms', 3_600_000],
  ['log.roll.jitter.hours', 'log.roll.jitter.ms', 3_600_000],
] as const;

/**
 * Replaces the configs in hours and minutes by their counterparts in milliseconds, so that each
 * value has one form. `convertedPosition` puts the converted configs first or last in the result,
 * which is the order in which messages list them.
 */
export function normalizeTimeSettingsToMs(
  settings: ReadonlyMap<string, string>,
  convertedPosition: 'first' | 'last' = 'last',
): Map<string, string> {
  const convertedSettings = new Map<string, string>();
  for (const [name, millisecondSettingName, factor] of MILLISECOND_CONVERSIONS) {
    if (!settings.has(name)) continue;

    // -1 means no limit in every unit, and must not be scaled.
    const valueMs = Math.max(-1, Number(settings.get(name)) * factor);
    convertedSettings.set(
      millisecondSettingName,
      settings.get(millisecondSettingName) ?? String(valueMs),
    );
  }

  const otherSettings = [...settings].filter(
    ([name]) => !MILLISECOND_CONVERSIONS.some(([convertibleName]) => convertibleName === name),
  );
  return convertedPosition === 'first'
    ? new Map([...convertedSettings, ...otherSettings])
    : new Map([...otherSettings, ...convertedSettings]);
}
