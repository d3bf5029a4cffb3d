/** Connects the process of a cluster to its brokers, with rights that no ACL can take away. */
import type { KafkaClient } from '../../client/kafka-client.ts';
import { CLUSTER_CLIENT_ID } from '../../lab/needs-and-risks/own-clients.ts';
import type { ClusterSecurity } from '../../library/cluster/cluster-security.ts';
import { NODE_USER } from '../../security/auto/node-login-settings.ts';
import { formatJaasConfig, LOGIN_MODULES } from '../../security/login-modules.ts';
import { buildClientConfig, createKafkaClient } from '../client/client-config.ts';
import type { ClusterControl } from './control.ts';

interface StartedCluster {
  readonly bootstrapServers: string;
  readonly control: Pick<ClusterControl, 'readyLines'>;
  readonly security: ClusterSecurity | undefined;
}

const LAST_LISTENER_PATTERN = /^blumfeld is ready on \S+,(\S+), data in /;

/** The caller closes the client. */
export function openAdminClient({
  bootstrapServers,
  control,
  security,
}: StartedCluster): KafkaClient {
  const connect = (servers: string, properties: Record<string, string> = {}): KafkaClient =>
    createKafkaClient(
      buildClientConfig(
        servers,
        {
          properties: new Map([['client.id', CLUSTER_CLIENT_ID], ...Object.entries(properties)]),
          sourceName: 'the cluster',
          systemProperties: new Map(),
        },
        {},
      ),
    );
  if (security === undefined) return connect(bootstrapServers);

  // Only the listener between the brokers knows the super user. It follows that for clients.
  const addresses = control.readyLines.flatMap(
    (line) => LAST_LISTENER_PATTERN.exec(line)?.[1] ?? [],
  );
  return connect(addresses.join(), {
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanism': 'PLAIN',
    'sasl.jaas.config': formatJaasConfig(LOGIN_MODULES.PLAIN, [
      ['username', NODE_USER],
      ['password', security.nodePassword],
    ]),
  });
}
