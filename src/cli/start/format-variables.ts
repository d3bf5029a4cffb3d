/**
 * The variables with which the images of Apache Kafka and Bitnami pass options to
 * `kafka-storage format`.
 */
import type { Environment } from '../../basics/environment.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { BrokerSources } from '../../library/options.ts';
import { splitShellWords } from '../../basics/shell-words.ts';
import { SettingsError } from '../../config/settings-error.ts';

/**
 * Returns the broker's option `formatting`: a function that turns these variables into the initial
 * features, users and voters of a new metadata log.
 */
export function readStorageFormatOptionsFromEnv(
  environment: Environment,
): BrokerSources['formatting'] {
  const apacheFormatArgs = splitShellWords(environment['STORAGE_FORMAT_ARGS'] ?? '');
  const bitnamiInitialControllers = environment['KAFKA_INITIAL_CONTROLLERS']?.trim() ?? '';
  if (apacheFormatArgs.length === 0 && bitnamiInitialControllers === '') return undefined;

  const variable =
    apacheFormatArgs.length > 0 ? 'STORAGE_FORMAT_ARGS' : 'KAFKA_INITIAL_CONTROLLERS';
  const args =
    apacheFormatArgs.length > 0
      ? apacheFormatArgs
      : ['--initial-controllers', bitnamiInitialControllers];

  return async (settings, warn, imitatedFeatureLevels) => {
    const { buildStorageFormatOptions, parseStorageOptions } = await import(
      '../kafka-storage/format-options.ts'
    );

    try {
      return buildStorageFormatOptions(
        parseStorageOptions(args),
        settings,
        (message) => warn(`${variable}: ${message}`),
        imitatedFeatureLevels,
      );
    } catch (error) {
      throw new SettingsError(`${variable}: ${getErrorMessage(error)}`);
    }
  };
}
