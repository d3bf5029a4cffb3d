/** The clients for Java and Go. */
import { removeFolder, temporaryFolder } from '../../temporary-folder.ts';
import { CLASSIC_ROLES, type Client, CONSUMER_ROLES, printedBy, type Role } from './client.ts';

const FOLDER = 'compat/testing/connected/java';
const JVM = ['java', '-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn'];
const CONSUMERS_AND_PRODUCERS: readonly Role[] = [...CLASSIC_ROLES, ...CONSUMER_ROLES, 'producer', 'transactional'];
const STREAMS_ROLES: readonly Role[] = ['stream', 'stream-store'];

const java =
  (program: string, ...properties: string[]) =>
  (): string[] => {
    // A killed JVM leaves its native libraries and state stores behind.
    const folder = temporaryFolder('connected');
    process.once('exit', () => removeFolder(folder));
    const jars = printedBy('compat/get', 'jars', `${FOLDER}/pom.xml`, '-P', program);
    const classPath = printedBy('compat/get', 'classes', `${jars}/*`, `${FOLDER}/Application.java`, `${FOLDER}/${program}.java`);
    return [...JVM, `-Djava.io.tmpdir=${folder}`, ...properties, '-cp', classPath, program];
  };

const go = (program: string) => (): string[] => [printedBy('compat/get', 'go', 'compat/go', `./connected/${program}`)];

export const COMPILED_CLIENTS: Client[] = [
  { name: 'java', roles: [...CONSUMERS_AND_PRODUCERS, 'share', 'schemas'], command: java('JavaClient') },
  { name: 'spring', roles: CONSUMERS_AND_PRODUCERS, command: java('SpringKafka') },
  { name: 'streams', roles: STREAMS_ROLES, command: java('Streams') },
  { name: 'streams-exactly-once', roles: STREAMS_ROLES, command: java('Streams', '-Dprocessing.guarantee=exactly_once_v2') },
  { name: 'streams-protocol', roles: STREAMS_ROLES, command: java('Streams', '-Dgroup.protocol=streams') },
  { name: 'franz-go', roles: [...CONSUMERS_AND_PRODUCERS, 'schemas'], command: go('franz-go') },
  { name: 'sarama', roles: [...CLASSIC_ROLES, 'producer', 'transactional', 'schemas'], command: go('sarama') },
  { name: 'kafka-go', roles: [...CLASSIC_ROLES, 'producer', 'schemas'], command: go('kafka-go') },
];
