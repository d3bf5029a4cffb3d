/** `kafka-cluster`: Apache Kafka's ClusterTool. */
import { describeCluster, unregisterBroker } from '../../admin/cluster.ts';
import { padColumn, type KafkaTool } from './tool.ts';
import { UsageError } from './tool-options.ts';

export const KAFKA_CLUSTER: KafkaTool = {
  shouldPrintBrokerErrorsAsJavaExceptions: true,
  configOptions: ['config', 'command-config'],
  async run({ client, options, output }) {
    if (options.has('config')) {
      await output.write(
        'Option --config has been deprecated and will be removed in a future version. Use --command-config instead.\n',
      );
    }

    const [command] = options.positionals;
    if (command === 'cluster-id') {
      const { clusterId } = await describeCluster(client);
      await output.write(`Cluster ID: ${clusterId}\n`);
    } else if (command === 'unregister') {
      const id = options.getInt('id');
      if (id === undefined) throw new UsageError('argument --id/-i is required');
      await unregisterBroker(id, client);
      await output.write(`Broker ${id} is no longer registered.\n`);
    } else {
      const { brokers } = await describeCluster(client, {
        includeFencedBrokers: options.has('include-fenced-brokers'),
      });
      const getMaxWidth = (texts: readonly (string | null)[], defaultWidth: number): number =>
        Math.max(0, ...texts.map((text) => text?.length ?? 0)) || defaultWidth;
      const hosts = brokers.map(({ host }) => host);
      const racks = brokers.map(({ rack }) => rack);
      const widths = [10, getMaxWidth(hosts, 100), 10, getMaxWidth(racks, 10), 10, 15];

      const rows = brokers.map(({ brokerId, host, port, rack, isFenced }) =>
        [brokerId, host, port, rack, isFenced ? 'fenced' : 'unfenced', 'broker'].map(String),
      );
      const headerRow = ['ID', 'HOST', 'PORT', 'RACK', 'STATE', 'ENDPOINT_TYPE'];
      const lines = [headerRow, ...rows].map((row) =>
        row.map((cell, i) => padColumn(cell, widths[i] ?? 0)).join(' '),
      );
      await output.write(`${lines.join('\n')}\n`);
    }

    return 0;
  },
};
