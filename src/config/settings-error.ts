/**
 * An invalid setting or option. The message names the setting, the value and the remedy. It is
 * shown without a stack trace.
 */
export class SettingsError extends Error {
  override readonly name = 'SettingsError';
}
