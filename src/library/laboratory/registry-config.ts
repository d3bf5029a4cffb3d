/** Validates the configured schema registry: its URL, and the file with its CA certificates. */
import { readTextFile } from '../../basics/file-text.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { parseRegistryAddress } from '../../registry/client/registry-address.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import type { RegistryConfig } from './control-config.ts';

/** Describes a valid value, for error messages of the form "OPTION takes DESCRIPTION". */
export const REGISTRY_ADDRESS_DESCRIPTION =
  'an address such as http://localhost:8081, or https://USER:PASSWORD@localhost:8081 with %25 for each % in the login';

export const isRegistryAddress = (value: unknown): boolean =>
  typeof value === 'string' && /^https?:/i.test(value) && parseRegistryAddress(value) !== undefined;

/** Returns the configured CA certificates in PEM. Throws SettingsError if the file is unusable. */
export function readRegistryCa({
  schemaRegistry = '',
  schemaRegistryCa,
}: RegistryConfig): string | undefined {
  if (schemaRegistryCa === undefined) return undefined;

  const throwCaFileError = (reason: string): never => {
    throw new SettingsError(`The file ${schemaRegistryCa} (CA of the schema registry) ${reason}`);
  };

  if (!/^https:/i.test(schemaRegistry)) {
    throwCaFileError('has no effect, since the URL of the registry does not begin with https://');
  }

  let text = '';
  try {
    text = readTextFile(new NodeFiles(), schemaRegistryCa);
  } catch (error) {
    throwCaFileError(`cannot be read: ${getErrorMessage(error)}`);
  }

  if (!text.includes('-----BEGIN CERTIFICATE-----')) {
    throwCaFileError(
      'contains no certificate in PEM, which begins with -----BEGIN CERTIFICATE-----',
    );
  }
  return text;
}
