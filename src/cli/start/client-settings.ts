/** Prints the settings for clients of a secured broker, in the formats of several libraries. Never shows a password. */
import { SecurityProtocol, type SecurityProtocolName, usesSasl, usesTls } from '../../wire/security-protocol.ts';

export interface SecuredBroker {
  readonly bootstrapServers: string;
  readonly securityProtocol: SecurityProtocol;
  /** Undefined if there is no certificate, or if clients trust it already. */
  readonly caFile: string | undefined;
  readonly users: readonly string[];
}

const MECHANISM = 'SCRAM-SHA-512';
const LOGIN_MODULE = 'org.apache.kafka.common.security.scram.ScramLoginModule';
/** Placeholder for the password. */
const PASSWORD = '...';

export function clientSettings(broker: SecuredBroker): string {
  const { securityProtocol, caFile, users } = broker;
  const [name] = Object.entries(SecurityProtocol).find(([, id]) => id === securityProtocol) as [SecurityProtocolName, number];
  const trust = usesTls(securityProtocol) && caFile !== undefined ? [`trust ${caFile}`] : [];
  const login =
    usesSasl(securityProtocol) && users.length > 0 ? [`log in as ${users.join(' or ')} (${PASSWORD} is the password)`] : [];
  const user = login.length > 0 ? users[0] : undefined;
  const common = [`bootstrap.servers=${broker.bootstrapServers}`, `security.protocol=${name}`];
  const java = [
    '# Java and the tools of Apache Kafka',
    ...common,
    ...(trust.length > 0 ? ['ssl.truststore.type=PEM', `ssl.truststore.location=${inProperties(caFile ?? '')}`] : []),
    ...(user === undefined
      ? []
      : [
          `sasl.mechanism=${MECHANISM}`,
          `sasl.jaas.config=${inProperties(`${LOGIN_MODULE} required username=${JSON.stringify(user)} password="${PASSWORD}";`)}`,
        ]),
  ];
  const librdkafka = [
    '# librdkafka: Python, Go, .NET, C',
    ...common,
    ...(trust.length > 0 ? [`ssl.ca.location=${caFile}`] : []),
    ...(user === undefined ? [] : [`sasl.mechanism=${MECHANISM}`, `sasl.username=${user}`, `sasl.password=${PASSWORD}`]),
  ];
  const kafkajs = [
    '// kafkajs',
    'new Kafka({',
    `  brokers: [${broker.bootstrapServers.split(',').map(inJavaScript).join(', ')}],`,
    ...(trust.length > 0 ? [`  ssl: { ca: fs.readFileSync(${inJavaScript(caFile ?? '')}, 'utf8') },`] : []),
    ...(user === undefined
      ? []
      : [`  sasl: { mechanism: '${MECHANISM.toLowerCase()}', username: ${inJavaScript(user)}, password: '${PASSWORD}' },`]),
    '})',
  ];
  const parts = [[`Clients ${[...trust, ...login].join(' and ')}:`], java, librdkafka, kafkajs];
  return parts.map((lines) => `${lines.join('\n')}\n`).join('\n');
}

/** Backslashes start an escape sequence in Java properties. */
const inProperties = (text: string): string => text.replaceAll('\\', '\\\\');

const inJavaScript = (text: string): string => `'${text.replaceAll(/['\\]/g, '\\$&')}'`;
