/** `kafka-cluster`: Apache Kafka's ClusterTool. */
import { describeCluster, unregisterBroker } from '../../admin/cluster.ts';
import { column, type Tool } from './tool.ts';
import { UsageError } from './tool-options.ts';

export const KAFKA_CLUSTER: Tool = {
  namesExceptions: true,
  configOptions: ['config', 'command-config'],
  async run({ client, options, out }) {
    if (options.has('config'))
      await out.write(
        'Option --config has been deprecated and will be removed in a future version. Use --command-config instead.\n',
      );
    const [command] = options.words;
    if (command === 'cluster-id') await out.write(`Cluster ID: ${(await describeCluster(client)).clusterId}\n`);
    else if (command === 'unregister') {
      const id = options.int('id');
      if (id === undefined) throw new UsageError('argument --id/-i is required');
      await unregisterBroker(id, client);
      await out.write(`Broker ${id} is no longer registered.\n`);
    } else {
      const { brokers } = await describeCluster(client, options.has('include-fenced-brokers'));
      const widest = (texts: readonly (string | null)[], otherwise: number): number =>
        Math.max(0, ...texts.map((text) => text?.length ?? 0)) || otherwise;
      const [hosts, racks] = [brokers.map(({ host }) => host), brokers.map(({ rack }) => rack)];
      const widths = [10, widest(hosts, 100), 10, widest(racks, 10), 10, 15];
      const rows = brokers.map(({ brokerId, host, port, rack, isFenced }) =>
        [brokerId, host, port, rack, isFenced ? 'fenced' : 'unfenced', 'broker'].map(String),
      );
      const head = ['ID', 'HOST', 'PORT', 'RACK', 'STATE', 'ENDPOINT_TYPE'];
      await out.write([head, ...rows].map((row) => `${row.map((cell, i) => column(cell, widths[i] ?? 0)).join(' ')}\n`).join(''));
    }
    return 0;
  },
};
