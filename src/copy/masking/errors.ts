/** Why a record cannot be copied. The messages name places, and never a value. */

/** A record that is left out, because it cannot be read, or because its schema allows no mask. */
export class Unmaskable extends Error {}

/** A reason to end the copy, because other records of the topic would be wrong, too. */
export class UnsafeCopy extends Error {}
