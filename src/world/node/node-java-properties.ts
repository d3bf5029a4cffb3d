/** The system properties that Java always defines, with this machine's values. */
import { EOL, release, tmpdir, type, userInfo } from 'node:os';
import { delimiter, sep } from 'node:path';
import { tryOrUndefined } from '../../basics/thrown.ts';

/** Java has this value for a user without an account. */
const UNKNOWN_USER_VALUE = '?';

const JAVA_OS_BY_NAME: Readonly<Record<string, string>> = {
  Darwin: 'Mac OS X',
  Windows_NT: 'Windows',
};
const JAVA_ARCH_BY_NAME: Readonly<Record<string, string>> = { x64: 'amd64', arm64: 'aarch64' };

/** Properties that describe the Java runtime. No Java runs here, so they have no real value. */
const RUNTIME_PROPERTY_PATTERN =
  /^java\.(?:home|class\.(?:path|version)|library\.path|version(?:\.date)?|vendor(?:\.url)?|runtime\.(?:name|version)|vm\.(?:name|vendor|version)|(?:vm\.)?specification\.(?:name|vendor|version))$/;

const READER_BY_PROPERTY = new Map<string, () => string | undefined>([
  // Java takes the account's home, whatever HOME says.
  ['user.home', () => tryOrUndefined(() => userInfo().homedir) ?? UNKNOWN_USER_VALUE],
  ['user.name', () => tryOrUndefined(() => userInfo().username) ?? UNKNOWN_USER_VALUE],
  ['user.dir', () => process.cwd()],
  ['java.home', () => process.env['JAVA_HOME'] || undefined],
  ['java.io.tmpdir', tmpdir],
  ['file.separator', () => sep],
  ['path.separator', () => delimiter],
  ['line.separator', () => EOL],
  ['file.encoding', () => 'UTF-8'],
  ['native.encoding', () => 'UTF-8'],
  ['os.name', () => JAVA_OS_BY_NAME[type()] ?? type()],
  ['os.arch', () => JAVA_ARCH_BY_NAME[process.arch] ?? process.arch],
  ['os.version', release],
]);

/**
 * Returns a lookup of system properties: those in `properties`, from `-D` options, or else the ones
 * that Java defines by itself.
 */
export const withJavaProperties = (properties: ReadonlyMap<string, string>) => ({
  get: (name: string): string | undefined => properties.get(name) ?? readJavaProperty(name),
});

function readJavaProperty(name: string): string | undefined {
  const value = READER_BY_PROPERTY.get(name)?.();
  // A property of the Java runtime gets a random value. A JAAS file may use it as a password, and a
  // fixed text would be a password that anyone knows and that Apache Kafka would refuse.
  return (
    value ?? (RUNTIME_PROPERTY_PATTERN.test(name) ? `no-java-${crypto.randomUUID()}` : undefined)
  );
}
