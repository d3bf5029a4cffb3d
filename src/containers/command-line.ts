/** The parts of the `blumfeld` command that stand in for the programs of a container's image. */
import type { Environment } from '../basics/environment.ts';
import type { KafkaImage } from '../broker/settings/image-rules.ts';
import type { BrokerSources } from '../library/broker.ts';
import type { Files } from '../world/files.ts';

export interface CommandLine {
  readonly toolNames: readonly string[];
  /** The internal command that runs a tool or the registry in a child process. */
  readonly childCommand: string;
  /**
   * Reads the broker's options from the file and the variables, as `blumfeld start --in-container`
   * does.
   */
  readStartOptions(
    propertiesFile: string | undefined,
    variables: Environment,
    files: Files,
    image: KafkaImage | undefined,
  ): BrokerSources;
}
