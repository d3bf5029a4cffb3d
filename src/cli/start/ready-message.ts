/**
 * The ready message: one line for programs, which parse its beginning, or several short lines for
 * people.
 */

export interface ReadyMessageInfo {
  readonly bootstrapServers: string;
  readonly dataDirs: readonly string[];
  readonly startupMs: number;
  readonly hasKafkaDefaults: boolean;
  /** True if the internal topics get several replicas. */
  readonly isReplicated?: boolean;
  /** True if a setting or a profile delays the first rebalance of a group. */
  readonly delaysInitialRebalance?: boolean;
  /** The older release that the broker imitates, such as `kafka:2.8`. */
  readonly imitatedRelease?: string | undefined;
  /** `--worst-case`, which delays the broker's steps. A text selects the delays. */
  readonly worstCase?: boolean | number | string | undefined;
  /** True if a listener without authentication accepts connections on all addresses. */
  readonly isOpenToNetwork: boolean;
  /** How the user keeps the broker to this machine. Default: `--host localhost`. */
  readonly localhostOption?: string;
  /** URL of the control interface and the console. */
  readonly controlUrl: string | undefined;
  /** URL of the broker's own schema registry. */
  readonly schemaRegistryUrl?: string | undefined;
}

/**
 * The line with the addresses starts the same way in both forms, because some programs run the
 * command in a terminal.
 */
export function formatReadyMessage(info: ReadyMessageInfo, isTerminal: boolean): string {
  const {
    bootstrapServers,
    dataDirs,
    startupMs,
    hasKafkaDefaults,
    imitatedRelease,
    isOpenToNetwork,
    localhostOption = '--host localhost',
    controlUrl,
    schemaRegistryUrl,
  } = info;

  const dataDirsText = dataDirs.join(', ');
  const defaults = [
    ...(info.delaysInitialRebalance === true ? [] : ['no rebalance delay']),
    ...(info.isReplicated === true ? [] : ['one replica']),
  ].join(', ');
  const shouldListDefaults = !hasKafkaDefaults && defaults !== '';
  const worstCaseText = formatWorstCaseNotice(info.worstCase, isTerminal);

  if (!isTerminal) {
    const developmentText = shouldListDefaults
      ? ` (development defaults: ${defaults}; --kafka-defaults for Apache Kafka's)`
      : '';
    const releaseText = imitatedRelease === undefined ? '' : `; behaves like ${imitatedRelease}`;
    const openAccessText = isOpenToNetwork ? '; listens on all addresses, no authentication' : '';
    const consoleText = controlUrl === undefined ? '' : `; control at ${controlUrl}`;
    const registryText =
      schemaRegistryUrl === undefined ? '' : `; schema registry on ${schemaRegistryUrl}`;

    const summary = `blumfeld is ready on ${bootstrapServers}, data in ${dataDirsText}, ${startupMs} ms since the process began`;
    const details = [
      developmentText,
      releaseText,
      worstCaseText,
      openAccessText,
      registryText,
      consoleText,
    ];
    return `${summary}${details.join('')}\n`;
  }

  const lines = [
    ...(controlUrl === undefined ? [] : [`Console: ${controlUrl}`]),
    `blumfeld is ready on ${bootstrapServers}, ${startupMs} ms after its start`,
    `Data: ${dataDirsText}`,
    ...(schemaRegistryUrl === undefined ? [] : [`Schema registry: ${schemaRegistryUrl}`]),
    ...(imitatedRelease === undefined ? [] : [`Behaves like ${imitatedRelease}`]),
    ...(shouldListDefaults
      ? [`Development defaults: ${defaults} (--kafka-defaults: Apache Kafka's)`]
      : []),
    ...(isOpenToNetwork
      ? [`Open to the network without authentication (${localhostOption}: only for this machine)`]
      : []),
  ];
  return `${lines.join('\n')}\n${worstCaseText}`;
}

/** A line for people, or a part of the line for programs. Empty without `--worst-case`. */
export function formatWorstCaseNotice(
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
