/**
 * `kafka-broker-api-versions`: lists the API versions of each broker. Health checks use it to test
 * the connection.
 */
import { type ApiName, APIS } from '../../wire/generated/apis.ts';
import type { KafkaTool } from './tool.ts';

const API_BY_KEY = new Map(Object.values(APIS).map((api) => [api.key, api]));

/**
 * The keys of all APIs of a broker listener. As in Apache Kafka's tool, they are listed even if the
 * broker does not support them.
 */
const CLIENT_API_KEYS = (Object.keys(APIS) as ApiName[])
  .map((name) => APIS[name])
  .filter(({ listeners }) => listeners.includes('broker'))
  .map(({ key }) => key);

export const KAFKA_BROKER_API_VERSIONS: KafkaTool = {
  async run({ client, output }) {
    const { brokers } = await client.getClusterMetadata();
    for (const { nodeId, host, port, rack } of brokers) {
      const versionRanges = await client.getApiVersions({ host, port });
      const apiKeys = [...new Set([...versionRanges.keys(), ...CLIENT_API_KEYS])].toSorted(
        (a, b) => a - b,
      );

      const lines = apiKeys.map((key) => {
        const api = API_BY_KEY.get(key);
        const range = versionRanges.get(key);
        const name = `${api?.name ?? 'UNKNOWN'}(${key})`;
        if (range === undefined) return `${name}: UNSUPPORTED`;

        const { minVersion: min, maxVersion: max } = range;
        const versions = min === max ? `${min}` : `${min} to ${max}`;
        if (api === undefined) return `${name}: ${versions}`;
        if (api.maxVersion < min) return `${name}: ${versions} [unusable: node too new]`;
        if (max < api.minVersion) return `${name}: ${versions} [unusable: node too old]`;
        return `${name}: ${versions} [usable: ${Math.min(api.maxVersion, max)}]`;
      });

      await output.write(
        `${host}:${port} (id: ${nodeId} rack: ${rack} isFenced: false) -> (\n\t${lines.join(',\n\t')}\n)\n`,
      );
    }

    return 0;
  },
};
