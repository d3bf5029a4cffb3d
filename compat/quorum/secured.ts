/** Tests controllers whose listeners use TLS. Brokers authenticate with certificates (SSL) or with passwords (SASL_SSL). */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { runCommand } from '../../test/support/child-broker.ts';
import type { Checks } from '../checks.ts';
import { makeCertificates, STORE_PASSWORD } from '../security/certificates.ts';
import { Admin } from './admin.ts';
import { nodesOf } from './shape.ts';

const PREFIX = 'listener.name.controller';

const storesOf = (certificates: string, name: string): readonly string[] => [
  `${PREFIX}.ssl.keystore.location=${join(certificates, `${name}.p12`)}`,
  `${PREFIX}.ssl.keystore.type=PKCS12`,
  `${PREFIX}.ssl.keystore.password=${STORE_PASSWORD}`,
  `${PREFIX}.ssl.key.password=${STORE_PASSWORD}`,
  `${PREFIX}.ssl.truststore.location=${join(certificates, 'ca.jks')}`,
  `${PREFIX}.ssl.truststore.type=JKS`,
  `${PREFIX}.ssl.truststore.password=${STORE_PASSWORD}`,
];

const loginWith = (password: string): string =>
  `${PREFIX}.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="${password}" user_node="of-nodes";`;

interface Way {
  readonly protocol: 'SSL' | 'SASL_SSL';
  readonly principal: string;
  readonly settings: readonly string[];
  /** Settings with which the controllers must reject a broker, and the line that this broker must log. */
  readonly wrong: (certificates: string) => readonly string[];
  readonly says: RegExp;
}

const WAYS: readonly Way[] = [
  {
    protocol: 'SSL',
    principal: 'CN=localhost,O=Blumfeld',
    settings: [`${PREFIX}.ssl.client.auth=required`],
    wrong: (certificates) => storesOf(certificates, 'expired-broker'),
    says: /does not accept this node's certificate/,
  },
  {
    protocol: 'SASL_SSL',
    principal: 'node',
    settings: ['sasl.mechanism.controller.protocol=PLAIN', `${PREFIX}.sasl.enabled.mechanisms=PLAIN`, loginWith('of-nodes')],
    wrong: () => [loginWith('of-others')],
    says: /rejected the authentication/,
  },
];

/** The id of the broker that the controllers must reject. */
const REFUSED = 3;

export async function secured(checks: Checks, jars: string, folder: string): Promise<void> {
  const certificates = join(folder, 'certificates');
  mkdirSync(certificates, { recursive: true });
  await makeCertificates(certificates);
  for (const way of WAYS) await play(checks, jars, join(folder, way.protocol), certificates, way);
}

async function play(checks: Checks, jars: string, folder: string, certificates: string, way: Way): Promise<void> {
  const { protocol, principal, settings, wrong, says } = way;
  const nodes = await nodesOf(jars, folder, {
    controllers: 1,
    brokers: ['Apache Kafka', 'Blumfeld', 'Blumfeld'],
    placeOf: (id) => ({ hasTls: id > 100 }),
    settings: [
      `listener.security.protocol.map=CONTROLLER:${protocol},PLAINTEXT:PLAINTEXT`,
      // The controller authorizes the client that has sent a request, and also the broker that forwards it.
      'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      `super.users=User:ANONYMOUS;User:${principal}`,
      ...storesOf(certificates, 'broker'),
      ...settings,
    ],
  }).open();
  const admin = new Admin(nodes);
  const step = async (title: string, run: () => Promise<void>): Promise<void> => {
    try {
      await run();
      checks.check(`${protocol}: ${title}`, undefined);
    } catch (error) {
      checks.broke(`${protocol}: ${title}`, error);
    }
  };
  try {
    await step('brokers have topics created, and replicate them', async () => {
      await admin.create('orders', [
        [2, 1, 3],
        [1, 3, 2],
      ]);
      for (const index of [0, 1]) await admin.write({ topic: 'orders', index }, 'over TLS');
      await admin.allInSync();
    });
    await step('they come back to a controller that was killed', async () => {
      const [controller = 0] = nodes.controllerIds;
      await nodes.kill(controller);
      await nodes.start(controller);
      await admin.create('after', [[3, 2, 1]]);
      await admin.allInSync();
    });
    await step('a broker hands over its partitions, and stops', () => nodes.stop(REFUSED));
    const given = [...wrong(certificates), 'initial.broker.registration.timeout.ms=5000'];
    const args = ['start', nodes.directoryOf(REFUSED).properties, ...given.flatMap((one) => ['--override', one])];
    const { stderr } = await runCommand(args, { NODE_EXTRA_CA_CERTS: '' }).ended;
    checks.check(`${protocol}: a broker says why the controller does not accept it`, says.test(stderr) ? undefined : stderr);
    await nodes.stopAll();
  } finally {
    admin.close();
    await nodes.end();
  }
}
