/**
 * Prints the settings for clients of a secured broker, in the formats of several libraries. Never
 * shows a password.
 */
import { pluralize } from '../../basics/plural.ts';
import { formatProperties } from '../../broker/settings/properties.ts';
import { LOGIN_MODULES } from '../../security/login-modules.ts';
import type { Listener } from '../../server/listener-config.ts';
import { isScramUserName, selectLoginMechanism } from '../../wire/scram-names.ts';
import {
  type SecurityProtocol,
  toProtocolName,
  usesSasl,
  usesTls,
} from '../../wire/security-protocol.ts';

export interface SecuredBroker {
  readonly bootstrapServers: string;
  readonly securityProtocol: SecurityProtocol;
  /**
   * The CA certificate that clients must trust. Undefined if there is no certificate, or if clients
   * trust it already.
   */
  readonly caFile: string | undefined;
  readonly users: readonly string[];
  /**
   * The listener behind each address of `bootstrapServers`, in the same order. May be omitted if
   * all have `securityProtocol`.
   */
  readonly listeners?: readonly Pick<Listener, 'name' | 'securityProtocol'>[];
}

const PASSWORD_PLACEHOLDER = '...';

export function formatClientSettings(broker: SecuredBroker): string {
  const { securityProtocol, caFile, users } = broker;
  const { bootstrapServers, notes } = selectMatchingListeners(broker);

  const trustedCaFile = usesTls(securityProtocol) ? caFile : undefined;
  // The settings serve all named users, so they are for one who needs PLAIN, if there is one.
  const firstUser = users.find((name) => !isScramUserName(name)) ?? users[0];
  const user = usesSasl(securityProtocol) ? firstUser : undefined;
  const hints: string[] = [];
  if (trustedCaFile !== undefined) hints.push(`trust ${trustedCaFile}`);
  if (user !== undefined) {
    hints.push(`log in as ${users.join(' or ')} (${PASSWORD_PLACEHOLDER} is the password)`);
  }

  const commonLines = [
    `bootstrap.servers=${bootstrapServers}`,
    `security.protocol=${toProtocolName(securityProtocol)}`,
  ];
  const sections = [
    [`Clients ${hints.join(' and ')}:`, ...notes],
    [
      '# Java and the tools of Apache Kafka',
      ...commonLines,
      ...formatJavaLines(trustedCaFile, user),
    ],
    [
      '# librdkafka: Python, Go, .NET, C',
      ...commonLines,
      ...formatLibrdkafkaLines(trustedCaFile, user),
    ],
    ['// kafkajs', ...formatKafkajsLines(bootstrapServers, trustedCaFile, user)],
  ];
  return sections.map((lines) => `${lines.join('\n')}\n`).join('\n');
}

/**
 * Keeps only the bootstrap servers with the printed security protocol, because a client would fail
 * at the others. A note names those.
 */
function selectMatchingListeners({
  bootstrapServers,
  securityProtocol,
  listeners = [],
}: SecuredBroker): { readonly bootstrapServers: string; readonly notes: readonly string[] } {
  const servers = bootstrapServers.split(',').flatMap((address, index) => {
    const listener = listeners[index];
    return listener === undefined ? [] : { ...listener, address };
  });
  const matchingServers = servers.filter((server) => server.securityProtocol === securityProtocol);
  const otherServers = servers.filter((server) => !matchingServers.includes(server));
  if (otherServers.length === 0) return { bootstrapServers, notes: [] };

  const names = matchingServers.map(({ name }) => name);
  const sentences = [
    `These settings are for ${pluralize(names.length, 'listener')} ${names.join(', ')}.`,
    ...otherServers.map(
      (server) =>
        `Listener ${server.name} on ${server.address} uses ${toProtocolName(server.securityProtocol)}.`,
    ),
  ];
  return {
    bootstrapServers: matchingServers.map(({ address }) => address).join(','),
    notes: [`# ${sentences.join(' ')}`],
  };
}

const formatJavaLines = (caFile: string | undefined, user: string | undefined): string[] =>
  formatProperties(buildJavaProperties(caFile, user)).split('\n').slice(0, -1);

export function buildJavaProperties(
  caFile: string | undefined,
  user: string | undefined,
  password = PASSWORD_PLACEHOLDER,
): Map<string, string> {
  const properties = new Map<string, string>();
  if (caFile !== undefined) {
    properties.set('ssl.truststore.type', 'PEM').set('ssl.truststore.location', caFile);
  }
  if (user !== undefined) {
    const credentials = `username=${JSON.stringify(user)} password=${JSON.stringify(password)}`;
    const mechanism = selectLoginMechanism(user);
    properties.set('sasl.mechanism', mechanism);
    properties.set('sasl.jaas.config', `${LOGIN_MODULES[mechanism]} required ${credentials};`);
  }
  return properties;
}

function formatLibrdkafkaLines(caFile: string | undefined, user: string | undefined): string[] {
  const lines: string[] = [];
  if (caFile !== undefined) lines.push(`ssl.ca.location=${caFile}`);
  if (user !== undefined) {
    lines.push(
      `sasl.mechanism=${selectLoginMechanism(user)}`,
      `sasl.username=${user}`,
      `sasl.password=${PASSWORD_PLACEHOLDER}`,
    );
  }
  return lines;
}

function formatKafkajsLines(
  bootstrapServers: string,
  caFile: string | undefined,
  user: string | undefined,
): string[] {
  const brokers = bootstrapServers.split(',').map(quoteForJavaScript).join(', ');
  const optionLines = [`  brokers: [${brokers}],`];

  if (caFile !== undefined) {
    optionLines.push(`  ssl: { ca: fs.readFileSync(${quoteForJavaScript(caFile)}, 'utf8') },`);
  }
  if (user !== undefined) {
    const credentials = `username: ${quoteForJavaScript(user)}, password: '${PASSWORD_PLACEHOLDER}'`;
    optionLines.push(
      `  sasl: { mechanism: '${selectLoginMechanism(user).toLowerCase()}', ${credentials} },`,
    );
  }

  return ['new Kafka({', ...optionLines, '})'];
}

const quoteForJavaScript = (text: string): string => `'${text.replaceAll(/['\\]/g, '\\$&')}'`;
