/** Measures how soon the broker of a container answers, and what 200 containers and Ctrl-C leave behind. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { dirname } from 'node:path';
import { type DockerApi, inNetwork, openDockerApi } from '../../test/support/docker-api.ts';
import { client } from '../../test/support/kafkajs.ts';
import { Checks, reportAim } from '../checks.ts';
import { lastAnswer, until } from '../until.ts';

const CONTAINER_COUNT = 200;
const START_AIM_MS = 200;
const MAX_GROWTH_MIB = 20;
const checks = new Checks();

const check = (name: string, isMet: boolean): void =>
  checks.check(name, isMet ? undefined : 'it grows with the number of containers');
const medianOf = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN;
const listChildren = (pid: number): string[] => readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
const readMemoryMib = (pid: number): number =>
  Math.round(Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024);

/** Each port is a descriptor. */
const countResources = ({ pid, socketPath }: DockerApi) => ({
  processes: listChildren(pid).length,
  threads: readdirSync(`/proc/${pid}/task`).length,
  descriptors: readdirSync(`/proc/${pid}/fd`).length,
  files: readdirSync(dirname(socketPath)).length,
});

async function useContainer(docker: DockerApi) {
  const beginMs = performance.now();
  const { id, address } = await docker.startKafka({ config: { Image: 'confluentinc/cp-kafka:7.6.1' } });
  const producer = client(address).producer();
  await producer.connect();
  const startMs = Math.round(performance.now() - beginMs);

  await producer.send({ topic: 'orders', messages: [{ value: 'hello' }] });
  await producer.disconnect();
  await docker.call(`DELETE /containers/${id}?force=1`);
  return { startMs, memoryMib: readMemoryMib(docker.pid) };
}

async function checkManyContainers(docker: DockerApi): Promise<void> {
  const results = [await useContainer(docker)];
  const firstCounts = countResources(docker);
  while (results.length < CONTAINER_COUNT) results.push(await useContainer(docker));

  const timesMs = results.map(({ startMs }) => startMs);
  console.log(`first start ${timesMs[0]} ms, slowest ${Math.max(...timesMs)} ms, load average ${loadavg()[0]}`);
  reportAim('a broker answers, median', medianOf(timesMs), START_AIM_MS, 'ms');

  const isLevel = (counts: Record<string, number>): boolean =>
    Object.entries(firstCounts).every(([name, count]) => (counts[name] ?? NaN) <= count);
  const lastCounts = await lastAnswer(() => countResources(docker), isLevel);
  check(`one container leaves ${JSON.stringify(firstCounts)}, and all leave ${JSON.stringify(lastCounts)}`, isLevel(lastCounts));

  // The heap reaches its working size in the first half.
  const quarter = CONTAINER_COUNT / 4;
  const memoriesMib = [0, 1, 2, 3].map((index) =>
    medianOf(results.slice(index * quarter, (index + 1) * quarter).map(({ memoryMib }) => memoryMib)),
  );
  const growthMib = (memoriesMib[3] ?? NaN) - (memoriesMib[2] ?? NaN);
  check(`memory in each quarter is ${memoriesMib.join(', ')} MiB`, growthMib <= MAX_GROWTH_MIB);
}

async function checkInterruption(docker: DockerApi): Promise<void> {
  const { id } = await docker.startKafka({ config: inNetwork('schemas') });
  await docker.start({
    Image: 'confluentinc/cp-schema-registry',
    Env: ['SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS=events:9092'],
    HostConfig: { NetworkMode: 'schemas' },
  });
  const Cmd = ['kafka-console-consumer', '--bootstrap-server', 'localhost:9092', '--topic', 'orders'];
  await docker.call(`POST /exec/${await docker.create(`POST /containers/${id}/exec`, { Cmd })}/start`, { Detach: true });
  const children = await until(
    'the command, the registry and the tool run',
    () => listChildren(docker.pid),
    ({ length }) => length >= 3,
  );

  await docker.end('SIGINT');
  const paths = [dirname(docker.socketPath), ...children.map((pid) => `/proc/${pid}/cwd`)];
  const remains = await lastAnswer(
    () => paths.filter(existsSync),
    ({ length }) => length === 0,
  );
  checks.check('Ctrl-C leaves no process or file', remains.join() || undefined);
}

await checks.inFolder('the containers start', async (folder) => {
  const docker = await openDockerApi(folder);
  try {
    await checkManyContainers(docker);
    await checkInterruption(docker);
  } finally {
    await docker.end();
  }
});
checks.end();
