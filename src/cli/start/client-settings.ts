/**
 * Prints the settings for clients of a secured broker, in the formats of several libraries. Never
 * shows a password.
 */
import {
  SecurityProtocol,
  type SecurityProtocolName,
  usesSasl,
  usesTls,
} from '../../wire/security-protocol.ts';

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
const PASSWORD_PLACEHOLDER = '...';

export function formatClientSettings(broker: SecuredBroker): string {
  const { securityProtocol, caFile, users } = broker;
  const [name] = Object.entries(SecurityProtocol).find(([, id]) => id === securityProtocol) as [
    SecurityProtocolName,
    number,
  ];
  const trustHints = usesTls(securityProtocol) && caFile !== undefined ? [`trust ${caFile}`] : [];
  const loginHints =
    usesSasl(securityProtocol) && users.length > 0
      ? [`log in as ${users.join(' or ')} (${PASSWORD_PLACEHOLDER} is the password)`]
      : [];
  const user = loginHints.length > 0 ? users[0] : undefined;
  const commonLines = [`bootstrap.servers=${broker.bootstrapServers}`, `security.protocol=${name}`];
  const javaLines = [
    '# Java and the tools of Apache Kafka',
    ...commonLines,
    ...(trustHints.length > 0
      ? ['ssl.truststore.type=PEM', `ssl.truststore.location=${escapeForProperties(caFile ?? '')}`]
      : []),
    ...(user === undefined
      ? []
      : [
          `sasl.mechanism=${MECHANISM}`,
          `sasl.jaas.config=${escapeForProperties(`${LOGIN_MODULE} required username=${JSON.stringify(user)} password="${PASSWORD_PLACEHOLDER}";`)}`,
        ]),
  ];
  const librdkafkaLines = [
    '# librdkafka: Python, Go, .NET, C',
    ...commonLines,
    ...(trustHints.length > 0 ? [`ssl.ca.location=${caFile}`] : []),
    ...(user === undefined
      ? []
      : [
          `sasl.mechanism=${MECHANISM}`,
          `sasl.username=${user}`,
          `sasl.password=${PASSWORD_PLACEHOLDER}`,
        ]),
  ];
  const kafkajsLines = [
    '// kafkajs',
    'new Kafka({',
    `  brokers: [${broker.bootstrapServers.split(',').map(quoteForJavaScript).join(', ')}],`,
    ...(trustHints.length > 0
      ? [`  ssl: { ca: fs.readFileSync(${quoteForJavaScript(caFile ?? '')}, 'utf8') },`]
      : []),
    ...(user === undefined
      ? []
      : [
          `  sasl: { mechanism: '${MECHANISM.toLowerCase()}', username: ${quoteForJavaScript(user)}, password: '${PASSWORD_PLACEHOLDER}' },`,
        ]),
    '})',
  ];
  const sections = [
    [`Clients ${[...trustHints, ...loginHints].join(' and ')}:`],
    javaLines,
    librdkafkaLines,
    kafkajsLines,
  ];
  return sections.map((lines) => `${lines.join('\n')}\n`).join('\n');
}

/** Backslashes start an escape sequence in Java properties. */
const escapeForProperties = (text: string): string => text.replaceAll('\\', '\\\\');

const quoteForJavaScript = (text: string): string => `'${text.replaceAll(/['\\]/g, '\\$&')}'`;
