/**
 * The ready message: one line for programs, which parse its beginning, or several short lines for
 * people.
 */
import { pluralize } from '../../basics/plural.ts';
import { type BrokerPlaces, formatAddressLines } from '../background/address-lines.ts';

const OPEN_LISTENER_TEXT = '; listens on all addresses, no authentication';
const OPEN_SERVICES_TEXT = '; open to other machines without a login: ';
const IN_CONTAINER_HINT = '--in-container: also for its host and other containers';

export interface OpenAccess {
  /** True if a client listener without authentication accepts connections on all addresses. */
  readonly isOpenToNetwork: boolean;
  /** What else other machines can use without a login, such as `schema registry`. */
  readonly openServices?: readonly string[];
}

export interface ReadyNode {
  readonly id: number;
  readonly address: string;
  readonly pid: number | undefined;
}

export interface ReadyMessageInfo extends OpenAccess, BrokerPlaces {
  readonly bootstrapServers: string;
  readonly dataDirs: readonly string[];
  /** The age of the process. */
  readonly startupMs: number;
  readonly hasKafkaDefaults: boolean;
  /** True if the internal topics get several replicas. */
  readonly isReplicated?: boolean;
  /**
   * True if group.initial.rebalance.delay.ms is above 0. Otherwise, the message lists "no rebalance
   * delay" among the development defaults.
   */
  readonly delaysInitialRebalance?: boolean;
  /** The older release that the broker imitates, such as `kafka:2.8`. */
  readonly imitatedRelease?: string | undefined;
  /**
   * The value of `--worst-case`: true, a factor for its delays, or a text that selects delays by
   * name.
   */
  readonly worstCase?: boolean | number | string | undefined;
  /**
   * The option that the message suggests for limiting the broker to this machine. Default: `--host
   * localhost`.
   */
  readonly localhostOption?: string;
  /** True if only the broker's own container can reach it, although the user has not said so. */
  readonly isHiddenInContainer?: boolean;
  /** The nodes of a cluster. */
  readonly brokers?: readonly ReadyNode[] | undefined;
  readonly controllers?: readonly ReadyNode[] | undefined;
  /** What follows the message: the recipe for containers, and the settings of clients. */
  readonly instructions?: string;
}

/**
 * Formats the message for a terminal or for programs. In both forms, the line with the addresses
 * begins with `blumfeld is ready on`, because some programs run the command in a terminal.
 */
export function formatReadyMessage(
  info: ReadyMessageInfo,
  isTerminal: boolean,
  note?: string,
): string {
  const {
    bootstrapServers,
    dataDirs,
    startupMs,
    hasKafkaDefaults,
    imitatedRelease,
    controlUrl,
    schemaRegistryUrl,
    brokers = [],
    controllers = [],
    instructions = '',
  } = info;

  const controllersText =
    controllers.length === 0
      ? ''
      : `, ${pluralize(controllers.length, 'controller')} on ${controllers.map(({ address }) => address).join()}`;
  const readyText = `blumfeld is ready on ${bootstrapServers}${controllersText}`;
  const processTexts = [
    ...(brokers.length > 0 ? [`of the brokers: ${formatNodePids(brokers)}`] : []),
    ...(controllers.length > 1 ? [`of the controllers: ${formatNodePids(controllers)}`] : []),
  ];

  const defaults = [
    ...(info.delaysInitialRebalance === true ? [] : ['no rebalance delay']),
    ...(info.isReplicated === true ? [] : ['one replica']),
  ].join(', ');
  const shouldListDefaults = !hasKafkaDefaults && defaults !== '';
  const worstCaseText = formatWorstCaseNotice(info.worstCase, isTerminal);
  const openAccessText = formatOpenAccess(info, isTerminal, info.localhostOption);

  if (!isTerminal) {
    const developmentText = shouldListDefaults
      ? ` (development defaults: ${defaults}; --kafka-defaults for Apache Kafka's)`
      : '';
    const releaseText = imitatedRelease === undefined ? '' : `; behaves like ${imitatedRelease}`;
    const consoleText = controlUrl === undefined ? '' : `; control at ${controlUrl}`;
    const registryText =
      schemaRegistryUrl === undefined ? '' : `; schema registry on ${schemaRegistryUrl}`;

    const summary = `${readyText}, data in ${dataDirs.join(', ')}, ${startupMs} ms since the process began`;
    const details = [
      note === undefined ? '' : `; ${note}`,
      ...processTexts.map((text) => `; processes ${text}`),
      developmentText,
      info.projectFile === undefined ? '' : `; project ${info.projectFile}`,
      releaseText,
      worstCaseText,
      openAccessText,
      info.isHiddenInContainer ? `; only for this container (${IN_CONTAINER_HINT})` : '',
      registryText,
      consoleText,
    ];
    return `${summary}${details.join('')}\n${instructions}`;
  }

  const lines = [
    `${readyText}, ${startupMs} ms after its start`,
    ...formatAddressLines(info),
    ...processTexts.map((text) => `Processes ${text}`),
    ...(info.isHiddenInContainer ? [`Only for this container (${IN_CONTAINER_HINT})`] : []),
    ...(imitatedRelease === undefined ? [] : [`Behaves like ${imitatedRelease}`]),
    ...(shouldListDefaults
      ? [`Development defaults: ${defaults} (--kafka-defaults: Apache Kafka's)`]
      : []),
  ];
  return `${lines.join('\n')}\n${openAccessText}${worstCaseText}${instructions}`;
}

/** The one line for a process that already runs, whose user has seen the whole message before. */
export function formatRunningLine(
  info: ReadyMessageInfo,
  note: string,
  isTerminal: boolean,
): string {
  if (isTerminal) return `blumfeld is ready on ${info.bootstrapServers}, and ${note}\n`;
  return formatReadyMessage({ ...info, hasKafkaDefaults: true, instructions: '' }, false, note);
}

const formatNodePids = (nodes: readonly ReadyNode[]): string =>
  nodes.map(({ id, pid }) => `${id} is ${pid ?? 'unknown'}`).join(', ');

/**
 * Says what other machines can use without a login: as lines for a terminal, or as a part of the
 * line for programs. Empty if nothing is open.
 */
function formatOpenAccess(
  { isOpenToNetwork, openServices = [] }: OpenAccess,
  isTerminal: boolean,
  localhostOption = '--host localhost',
): string {
  const listenerText = isTerminal
    ? `Open to the network without authentication (${localhostOption}: only for this machine)\n`
    : OPEN_LISTENER_TEXT;
  const servicesText = isTerminal
    ? `Open to other machines without a login: ${openServices.join(', ')}\n`
    : `${OPEN_SERVICES_TEXT}${openServices.join(', ')}`;
  return `${isOpenToNetwork ? listenerText : ''}${openServices.length > 0 ? servicesText : ''}`;
}

/**
 * Reads from the ready lines of a cluster's nodes what is open without a login, and combines it.
 */
export function parseOpenAccess(readyLines: readonly string[]): OpenAccess {
  const services = readyLines.flatMap(
    (line) => line.split(OPEN_SERVICES_TEXT)[1]?.split(';')[0]?.split(', ') ?? [],
  );
  return {
    isOpenToNetwork: readyLines.some((line) => line.includes(OPEN_LISTENER_TEXT)),
    openServices: [...new Set(services)],
  };
}

/**
 * Says that `--worst-case` is on: as a line for a terminal, or as a part of the line for programs.
 * Empty if it is off.
 */
function formatWorstCaseNotice(
  worstCase: ReadyMessageInfo['worstCase'],
  isTerminal: boolean,
): string {
  if (!worstCase) return '';

  const scaleText = Number(worstCase) === 1 ? '' : `, delays times ${worstCase}`;
  const delaysText = typeof worstCase === 'string' ? `, delays ${worstCase}` : scaleText;
  return isTerminal
    ? `Worst case: each step is as late as Apache Kafka may take it${delaysText}\n`
    : `; worst case${delaysText}`;
}
