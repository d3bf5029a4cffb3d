/**
 * The internal command with which Blumfeld's test libraries for Java and Python start a cluster. It
 * takes their flags of `blumfeld cluster`, and runs until its standard input ends.
 */
import { NodeClock } from '../../world/node/node-clock.ts';
import { defineCommand } from '../framework/command.ts';
import { onShutdownSignals, onStdinEnd } from '../framework/signals.ts';
import { formatControlUrl } from '../start/control-options.ts';
import { createOptionFlags, describeArguments } from '../start/described-command.ts';
import { formatReadyMessage } from '../start/ready-message.ts';
import { startInProcessCluster } from './in-process.ts';

export const CLUSTER_FIXTURE_COMMAND = defineCommand({
  usage: '',
  description: '',
  flags: createOptionFlags('cluster'),
  async run(args) {
    const { promise: stopRequested, resolve: requestStop } = Promise.withResolvers<void>();
    onShutdownSignals(requestStop);
    onStdinEnd(requestStop);

    const cluster = await startInProcessCluster(describeArguments('cluster', args, process.env));
    const message = {
      ...cluster,
      controlUrl: formatControlUrl(cluster, undefined),
      dataDirs: [cluster.dataDir],
      startupMs: Math.round(new NodeClock().getProcessUptimeMs()),
      // The defaults for development that a single broker's message lists do not describe a cluster.
      hasKafkaDefaults: true,
      isOpenToNetwork: false,
    };
    process.stdout.write(formatReadyMessage(message, false));

    await stopRequested;
    await cluster.stop();
    return 0;
  },
});
