/**
 * The internal command through which Blumfeld's test libraries for Java and Python use the external
 * Kafka that BLUMFELD_KAFKA names. Its arguments are the id of the calling thread, and the command
 * that would otherwise start their broker.
 *
 * Test fixtures take turns to use that Kafka. Each line of output is a JSON object: a `notice` for
 * people, the addresses as soon as it is this fixture's turn, or an `error` with its `code`, `need`
 * (the feature that only Blumfeld has) and `settings`.
 */
import { getErrorMessage } from '../basics/thrown.ts';
import { SettingsError } from '../config/settings-error.ts';
import { findOrigin } from '../library/description/description.ts';
import { openExternalKafkaFixture } from '../library/other-kafka/fixture.ts';
import { NeedsBlumfeld, NeedsSettings } from '../other-kafka/needs-blumfeld.ts';
import { formatProcessName } from '../world/node/node-claimant.ts';
import { parseArguments } from './framework/arguments.ts';
import { onStdinEnd, onShutdownSignals } from './framework/signals.ts';
import { START_FLAGS, parseStartOptions } from './start/options.ts';

/**
 * The Java and Python libraries recognize a line by its first member, which must be `notice`,
 * `bootstrapServers` or `error`.
 */
const printJsonLine = (line: object): void =>
  void process.stdout.write(`${JSON.stringify(line)}\n`);

export async function runFixtureCommand([
  threadId = '',
  command = '',
  ...args
]: readonly string[]): Promise<number> {
  const stopController = new AbortController();
  const { signal } = stopController;
  const stopRequested = new Promise((resolve) => signal.addEventListener('abort', resolve));
  onShutdownSignals(() => stopController.abort());
  onStdinEnd(() => stopController.abort());

  try {
    if (command !== 'start') throw new NeedsBlumfeld('a cluster');
    const parsedArgs = parseArguments(
      command,
      { usage: '', description: '', flags: START_FLAGS },
      args,
    );
    const { clock: _clock, ...options } = parseStartOptions(parsedArgs, process.env);
    if (!options.description.values.temporary) throw new NeedsBlumfeld('the option dataDir');

    if (findOrigin(options.description, 'like')?.kind === 'variable') {
      throw new SettingsError(
        'BLUMFELD_LIKE needs Blumfeld, but BLUMFELD_KAFKA selects another Kafka, so all tests would be skipped; unset one of them',
      );
    }

    // Identifies this fixture while it waits for its turn to use the shared Kafka.
    const waiter = {
      threadId,
      label: formatProcessName(process.ppid),
      log: (notice: string) => printJsonLine({ notice }),
      signal,
    };
    const kafkaFixture = await openExternalKafkaFixture(
      process.env['BLUMFELD_KAFKA'] ?? '',
      options,
      waiter,
    );

    // `announcement` tells people which Kafka the tests use.
    const { bootstrapServers, control, schemaRegistryUrl, kafkaInUseNotice } = kafkaFixture;
    printJsonLine({
      bootstrapServers,
      controlUrl: control?.url,
      controlToken: control?.token,
      schemaRegistryUrl,
      announcement: kafkaInUseNotice,
    });

    await stopRequested;
    await kafkaFixture
      .stop()
      .catch((error: unknown) =>
        printJsonLine({ notice: `the Kafka was not emptied: ${getErrorMessage(error)}` }),
      );
    return 0;
  } catch (error) {
    const { code = 'unavailable', need: requiredFeature } =
      error instanceof NeedsBlumfeld ? error : {};
    printJsonLine({
      error: getErrorMessage(error),
      code,
      need: requiredFeature,
      settings: error instanceof NeedsSettings ? error.settings : undefined,
    });
    return 1;
  }
}
