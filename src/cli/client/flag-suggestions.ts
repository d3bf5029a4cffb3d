/** Suggests the flags or commands that correspond to flags of kcat and Apache Kafka's tools. */

/**
 * For each flag of another tool, the flags of `blumfeld` that can replace it. The first one that
 * the command supports is suggested.
 */
const FLAG_NAMES_BY_FOREIGN_FLAG: Readonly<Record<string, readonly string[]>> = {
  '-b': ['bootstrap-server'],
  '-t': ['topic'],
  '-o': ['from', 'to'],
  '-p': ['partition'],
  '-k': ['key'],
  '-K': ['key-separator', 'format'],
  '-D': ['delimiter', 'format'],
  '-H': ['header'],
  '-z': ['compression'],
  '-Z': ['tombstone'],
  '-c': ['max'],
  '-f': ['format'],
  '-G': ['group'],
  '-J': ['json'],
  '-F': ['command-config'],
  '-X': ['command-config'],
  '--broker-list': ['bootstrap-server'],
  '--brokers': ['bootstrap-server'],
  '--compression-codec': ['compression'],
  '--consumer.config': ['command-config'],
  '--max-messages': ['max'],
  '--offset': ['from', 'to'],
  '--producer.config': ['command-config'],
  '--replication-factor': ['replicas'],
  '--to': ['until'],
};

/** The modes of kcat, which are commands of `blumfeld`. */
const COMMAND_BY_KCAT_MODE: Readonly<Record<string, string>> = {
  '-P': 'produce',
  '-C': 'consume',
  '-L': 'topic describe',
};

/** What to write instead, for flags whose replacement is more than another flag's name. */
const USAGE_BY_COMMAND_AND_FLAG: Readonly<Record<string, string>> = {
  'consume --from-beginning': '--from beginning, which is the default',
  'consume --topic': 'blumfeld consume TOPIC',
  'consume -t': 'blumfeld consume TOPIC',
  'group --to-earliest': '--to beginning',
  'group --to-latest': '--to end',
  'produce --file': 'blumfeld produce TOPIC < FILE',
  'produce --input': 'blumfeld produce TOPIC < FILE',
  'produce -l': 'blumfeld produce TOPIC < FILE',
  'produce --topic': 'blumfeld produce TOPIC',
  'produce -t': 'blumfeld produce TOPIC',
};

/** Returns the replacement for a flag with its dashes, or undefined if there is none. */
export function suggestForUnknownFlag(
  command: string,
  flag: string,
  supportedFlags: readonly string[],
): string | undefined {
  const name = FLAG_NAMES_BY_FOREIGN_FLAG[flag]?.find((flagName) =>
    supportedFlags.includes(flagName),
  );
  if (name !== undefined) return `--${name}`;

  const modeCommand = COMMAND_BY_KCAT_MODE[flag];
  if (modeCommand !== undefined) return `blumfeld ${modeCommand}`;

  return USAGE_BY_COMMAND_AND_FLAG[`${command} ${flag}`];
}
