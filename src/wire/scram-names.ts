/** Which users can log in with SCRAM. */

/**
 * Apache Kafka accepts only ASCII in the messages of SCRAM, although it stores passwords for other
 * names, too. Each other character takes more than one byte in UTF-8.
 */
export const isScramUserName = (name: string): boolean =>
  new TextEncoder().encode(name).length === name.length;

/** The best mechanism for a user of `--user`, who may log in with either. */
export const selectLoginMechanism = (name: string): 'SCRAM-SHA-512' | 'PLAIN' =>
  isScramUserName(name) ? 'SCRAM-SHA-512' : 'PLAIN';
