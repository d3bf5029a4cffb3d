/** The clients for Java and Go. */
import { homedir } from 'node:os';
import { join } from 'node:path';
import { removeFolder, temporaryFolder } from '../../temporary-folder.ts';
import { CLASSIC_ROLES, type Client, CONSUMER_ROLES, printedBy, type Role } from './client.ts';

const JVM = ['java', '-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn'];
const CONSUMERS_AND_PRODUCERS: readonly Role[] = [...CLASSIC_ROLES, ...CONSUMER_ROLES, 'producer', 'transactional'];
const STREAMS_ROLES: readonly Role[] = ['stream', 'stream-store'];

const java =
  (program: string, ...properties: string[]) =>
  (): string[] => {
    // A killed JVM leaves its native libraries and state stores behind.
    const folder = temporaryFolder('connected');
    process.once('exit', () => removeFolder(folder));
    const classPath = printedBy('compat/testing/connected/java/classes', program);
    return [...JVM, `-Djava.io.tmpdir=${folder}`, ...properties, '-cp', classPath, program];
  };

const go = (program: string) => (): string[] => {
  const built = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'blumfeld/go/connected', program);
  printedBy('compat/need', 'go', 'golang-go');
  printedBy('go', 'build', '-C', 'compat/go', '-o', built, `./connected/${program}`);
  return [built];
};

export const COMPILED_CLIENTS: Client[] = [
  { name: 'java', roles: [...CONSUMERS_AND_PRODUCERS, 'schemas'], command: java('JavaClient') },
  { name: 'spring', roles: CONSUMERS_AND_PRODUCERS, command: java('SpringKafka') },
  { name: 'streams', roles: STREAMS_ROLES, command: java('Streams') },
  { name: 'streams-exactly-once', roles: STREAMS_ROLES, command: java('Streams', '-Dprocessing.guarantee=exactly_once_v2') },
  { name: 'streams-protocol', roles: STREAMS_ROLES, command: java('Streams', '-Dgroup.protocol=streams') },
  { name: 'franz-go', roles: [...CONSUMERS_AND_PRODUCERS, 'schemas'], command: go('franz-go') },
  { name: 'sarama', roles: [...CLASSIC_ROLES, 'producer', 'transactional', 'schemas'], command: go('sarama') },
  { name: 'kafka-go', roles: [...CLASSIC_ROLES, 'producer', 'schemas'], command: go('kafka-go') },
];
