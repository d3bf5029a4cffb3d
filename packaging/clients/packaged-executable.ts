/** What the packages of all languages have in common. */

export interface PackagedExecutable {
  /** For example `linux-x64`. */
  readonly platform: string;
  /** For Java, with zstd, because kafka-clients depends on a library for it. */
  readonly zst: Uint8Array;
  /** For Python, whose standard library has no zstd before 3.14. */
  readonly xz: Uint8Array;
  /** The library that belongs beside an executable for Linux. */
  readonly libatomic: Uint8Array | undefined;
  /** The properties file beside the archive. */
  readonly facts: string;
  /** The licences of the software in the executable. */
  readonly notices: Uint8Array;
}

/** All files in the packages have this date, so that two builds give the same packages. */
export const DATE = new Date(2000, 0, 1);
