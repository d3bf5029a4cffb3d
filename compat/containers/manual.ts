/** Follows the manual, the broker's messages and Apache Kafka's quick start. */
import { deepStrictEqual, fail, match, rejects } from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Check, docker, inContainer, run, untilTrue, withCompose } from './docker.ts';

export const partOf = (text: string, pattern: RegExp): string =>
  pattern.exec(text)?.[1] ?? fail(`${pattern} is missing in: ${text}`);

/** Runs a script on the host, in which `blumfeld` is a client of this broker. */
const onHost = (server: string, script: string): Promise<string> =>
  run('sh', ['-c', `blumfeld() { "$0" build/bin/main.cjs "$@" --bootstrap-server ${server}; }; ${script}`, process.execPath]);

async function shareRecords(servers: readonly string[]): Promise<void> {
  const create = 'blumfeld kafka-topics --create --if-not-exists --topic orders --partitions 3 --replication-factor 3';
  for (const server of servers) {
    await untilTrue('a topic has three replicas', () => onHost(server, create).then(() => true));
    await onHost(server, `echo ${server} | blumfeld produce orders`);
  }
  for (const server of servers)
    deepStrictEqual((await onHost(server, 'blumfeld consume orders')).match(/localhost:\d+/g)?.toSorted(), [...servers]);
}

async function joinedBrokers(image: string): Promise<void> {
  const text = partOf(readFileSync('docs/image.md', 'utf8'), /## Brokers with ZooKeeper.*?```yaml compose\n(.*?)```/s);
  const folder = mkdtempSync(join(tmpdir(), 'blumfeld-guide-'));
  const file = join(folder, 'compose.yaml');
  writeFileSync(file, text.replaceAll('image: blumfeld', `image: ${image}`));
  try {
    await withCompose(image, file, async (compose) => {
      await compose('up', '--detach');
      await shareRecords(text.match(/localhost:\d+/g) ?? fail('the file advertises no address to the host'));
    });
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const writeRecord = (broker: string) => docker('exec', broker, 'sh', '-c', 'echo hello | blumfeld produce orders');
const hasRecord = async (broker: string) => match(await docker('exec', broker, 'blumfeld', 'consume', 'orders'), /hello/);

async function volumeOfBitnami(image: string): Promise<void> {
  const volume = `blumfeld-${process.pid}-bitnami`;
  const mounted = ['--volume', `${volume}:/bitnami`];
  try {
    await inContainer(image, [...mounted, '--user', '1001:0'], async (broker) => {
      await writeRecord(broker);
      await docker('kill', broker);
    });
    let said = '';
    // A clean stop leaves no lock file. The broker then fails later, and must leave no file that stops user 1001.
    for (const before of ['true', 'rm -f /bitnami/kafka/data/.lock']) {
      said = await docker('run', '--rm', ...mounted, image, 'sh', '-c', `${before}; ! /etc/kafka/docker/run 2>&1`);
      match(said, /belongs to user 1001, but this process runs as user 1000/);
    }
    await inContainer(image, [...mounted, '--user', partOf(said, /user: "(.+?)"/)], hasRecord);
  } finally {
    await docker('volume', 'rm', '--force', volume);
  }
}

/** Scripts often edit the file first. */
function quickStart(image: string, file: string, flags: string): Promise<void> {
  const script = `cd /opt/kafka
    sed -i s/num.partitions=1/num.partitions=2/ ${file}
    bin/kafka-storage.sh format ${flags} -t "$(bin/kafka-storage.sh random-uuid)" -c ${file}
    exec bin/kafka-server-start.sh ${file}`;
  const test = async (broker: string): Promise<void> => {
    await writeRecord(broker);
    await hasRecord(broker);
    match(await docker('exec', broker, 'ls', '/tmp/kraft-combined-logs'), /^orders-1$/m);
  };
  return inContainer(image, [], test, ['bash', '-ec', script]);
}

async function portsOfApplication(image: string): Promise<void> {
  const remedy = partOf(readFileSync('docs/troubleshooting.md', 'utf8'), /cannot listen on port 8081\n(.*?)###/s);
  const listen = async (broker: string): Promise<void> => {
    const program = 'for (const port of [8081, 9080]) net.createServer().listen(port).unref()';
    await docker('exec', broker, 'node', '--eval', program);
  };
  await inContainer(image, [], (broker) => rejects(listen(broker), /EADDRINUSE/));
  await inContainer(image, ['--env', partOf(remedy, /Set `(.+?)`/)], listen, partOf(remedy, /command `(.+?)`/).split(' '));
}

export const manualChecks = (image: string): readonly Check[] => [
  ['the manual, Compose with three brokers that had ZooKeeper', () => joinedBrokers(image)],
  ["the manual, a volume of Bitnami's user", () => volumeOfBitnami(image)],
  ['the manual, the quick start of Apache Kafka 4', () => quickStart(image, 'config/server.properties', '--standalone')],
  ['the manual, the quick start of Apache Kafka 3', () => quickStart(image, 'config/kraft/server.properties', '')],
  ["the manual, an application in the container's network", () => portsOfApplication(image)],
];
