/** The variables with which the images of Apache Kafka and Bitnami pass options to `kafka-storage format`. */
import type { Environment } from '../../basics/environment.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { BrokerSources } from '../../broker/options.ts';
import { splitShellWords } from '../../basics/shell-words.ts';
import { SettingsError } from '../../config/settings-error.ts';

export function formattingOfEnvironment(environment: Environment): BrokerSources['formatting'] {
  const ofApache = splitShellWords(environment['STORAGE_FORMAT_ARGS'] ?? '');
  const ofBitnami = environment['KAFKA_INITIAL_CONTROLLERS']?.trim() ?? '';
  if (ofApache.length === 0 && ofBitnami === '') return undefined;
  const variable = ofApache.length > 0 ? 'STORAGE_FORMAT_ARGS' : 'KAFKA_INITIAL_CONTROLLERS';
  const args = ofApache.length > 0 ? ofApache : ['--initial-controllers', ofBitnami];
  return async (settings, warn, imitated) => {
    const { formattingOf, storageOptions } = await import('../kafka-storage/format-options.ts');
    try {
      const options = storageOptions(args);
      // The words are not shown, since they may be a part of a password.
      if (options.words.length > 0) throw new Error('a value belongs to no option; put values with spaces in quotes');
      return formattingOf(options, settings, (sentence) => warn(`${variable}: ${sentence}`), imitated);
    } catch (error) {
      throw new SettingsError(`${variable}: ${getErrorMessage(error)}`);
    }
  };
}
