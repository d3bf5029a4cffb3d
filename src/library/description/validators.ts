/** Validates the options that a program gives, since callers in JavaScript have no types. */
import { rejectUnknownOptions } from '../../basics/unknown-option.ts';
import { SettingsError } from '../../config/settings-error.ts';

export type PlainObject = Readonly<Record<string, unknown>>;

export interface OptionValidator {
  /** Describes a valid value, for error messages of the form "OPTION takes DESCRIPTION". */
  readonly description: string;
  readonly isValid: (value: unknown) => boolean;
  /** If true, error messages do not show the value. */
  readonly isSecret?: boolean;
  /** If true, null counts as left out as well. */
  readonly isNullable?: boolean;
  /** If true, the option is refused if the tests use an external Kafka (BLUMFELD_KAFKA). */
  readonly needsBlumfeld?: boolean;
}

export const createValidator = (
  description: string,
  isValid: (value: unknown) => boolean,
  details: Omit<OptionValidator, 'description' | 'isValid'> = {},
): OptionValidator => ({ description, isValid, ...details });

export const isText = (value: unknown): boolean => typeof value === 'string' && value !== '';

export const isObject = (value: unknown): value is PlainObject =>
  typeof value === 'object' && value !== null;

export const isCount = (value: unknown): boolean => Number.isInteger(value) && Number(value) > 0;

export const hasMethods = (value: unknown, names: readonly string[]): boolean =>
  isObject(value) && names.every((name) => typeof value[name] === 'function');

/**
 * Whether the value is an object that is no array or other iterable. The prototype is not checked,
 * since some test runners give each test its own `Object`.
 */
export const isPlainObject = (value: unknown): value is PlainObject =>
  isObject(value) && !(Symbol.iterator in value);

/**
 * Returns the options that are set, and throws SettingsError for an unknown one or an invalid value.
 * `ownerName` says in messages whose options these are, such as `Broker.start`.
 */
export function validateOptions(
  ownerName: string,
  rawOptions: PlainObject,
  validators: Readonly<Record<string, OptionValidator>>,
): PlainObject {
  const knownNames = Object.keys(validators);
  rejectUnknownOptions(ownerName, rawOptions, knownNames, (message) => new SettingsError(message));

  const validOptions: Record<string, unknown> = {};
  for (const [name, validator] of Object.entries(validators)) {
    const value = Object.hasOwn(rawOptions, name) ? rawOptions[name] : undefined;
    if (value === undefined || (value === null && validator.isNullable === true)) continue;

    if (!validator.isValid(value)) {
      const actualValueSuffix = validator.isSecret ? '' : `, not ${describeOptionValue(value)}`;
      throw new SettingsError(
        `${name} of ${ownerName} takes ${validator.description}${actualValueSuffix}`,
      );
    }
    validOptions[name] = value;
  }

  return validOptions;
}

/**
 * Whether the value is a port from 0 to 65535. A string of digits counts too, since environment
 * variables are strings.
 */
export function isPort(value: unknown): boolean {
  const port = typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : value;
  return Number.isInteger(port) && Number(port) >= 0 && Number(port) <= 65535;
}

export function describeOptionValue(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value === 'function') return 'a function';
  if (typeof value !== 'object' || value === null) return String(value);
  return Array.isArray(value) ? 'a list' : 'an object';
}
