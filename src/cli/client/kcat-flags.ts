/** Suggests the flags or commands that correspond to short flags of kcat. */

/**
 * The flags that can replace each short flag. The first one that the command supports is suggested.
 */
const FLAG_NAMES_BY_KCAT_FLAG: Readonly<Record<string, readonly string[]>> = {
  b: ['bootstrap-server'],
  t: ['topic'],
  o: ['from', 'to'],
  p: ['partition'],
  k: ['key'],
  K: ['key-separator', 'format'],
  D: ['delimiter', 'format'],
  H: ['header'],
  z: ['compression'],
  c: ['max'],
  f: ['format'],
  G: ['group'],
  J: ['json'],
  F: ['command-config'],
  X: ['command-config'],
};

/** The modes of kcat, which are commands of `blumfeld`. */
const COMMAND_BY_KCAT_MODE: Readonly<Record<string, string>> = {
  P: 'produce',
  C: 'consume',
  L: 'topic describe',
};

/** Returns the replacement for `-letter`, or undefined if there is none. */
export function suggestForKcatFlag(
  command: string,
  letter: string,
  supportedFlags: readonly string[],
): string | undefined {
  const name = FLAG_NAMES_BY_KCAT_FLAG[letter]?.find((flagName) =>
    supportedFlags.includes(flagName),
  );
  if (name !== undefined) return `--${name}`;

  if (letter === 't' && ['produce', 'consume'].includes(command)) {
    return `blumfeld ${command} TOPIC`;
  }

  const modeCommand = COMMAND_BY_KCAT_MODE[letter];
  return modeCommand === undefined ? undefined : `blumfeld ${modeCommand}`;
}
