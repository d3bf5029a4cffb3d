/** Runs `--testcontainers` around a command that only waits, so that a test can be the library. */
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { packTar } from 'modern-tar';
import { runCommand } from './child-broker.ts';

const WAITING_PROGRAM = `
process.on('SIGTERM', () => process.exit(0));
process.on('SIGHUP', () => process.exit(1));
console.log('blumfeld is ready ' + JSON.stringify(process.env));
const parent = process.ppid;
setInterval(() => process.ppid === parent || process.exit(2), 200);`;

const START_SCRIPT = '/start.sh';
const KAFKA_VARIABLES = [
  'KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092',
  'KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
  'KAFKA_INTER_BROKER_LISTENER_NAME=BROKER',
  'KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS=0',
];

interface Description {
  readonly State: { readonly Status: string; readonly ExitCode: number; readonly Health?: { readonly Status: string } };
  readonly NetworkSettings: { readonly Ports: Record<string, { HostPort: string }[]> };
}

/** The engine is `engine.sock` in the folder, if the test serves it. */
const isolateEngine = (folder: string) => ({
  HOME: folder,
  DOCKER_HOST: `unix://${join(folder, 'engine.sock')}`,
  TESTCONTAINERS_HOST_OVERRIDE: 'localhost',
});

export type DockerApi = Awaited<ReturnType<typeof openDockerApi>>;

export const failureOf = (promise: Promise<unknown>): Promise<string> => promise.then(() => 'no failure', String);

export const inNetwork = (name: string) => ({ NetworkingConfig: { EndpointsConfig: { [name]: { Aliases: ['events'] } } } });

export async function openDockerApi(folder: string, args: readonly string[] = ['run', '--testcontainers'], environment = {}) {
  const command = [...args, '--', process.execPath, '-e', WAITING_PROGRAM];
  const run = runCommand(command, { ...isolateEngine(folder), ...environment });
  const variables = JSON.parse((await run.ready).replace('blumfeld is ready ', '')) as Record<string, string>;
  const socketPath = variables['DOCKER_HOST']?.replace('unix://', '') ?? '';

  async function call(route: string, body?: object) {
    const [method, path] = route.split(' ');
    // If the server closed the connection, the last, empty write of a large body could fail.
    const headers = { connection: 'keep-alive' };
    const outgoing = request({ socketPath, method, path: `/v1.44${path}`, headers, agent: false });
    outgoing.end(body instanceof Uint8Array ? body : JSON.stringify(body));

    const [response] = (await once(outgoing, 'response')) as [IncomingMessage];
    const text = (await buffer(response)).toString();
    if ((response.statusCode ?? 0) >= 400) throw new Error(`${response.statusCode} ${text}`);
    return text;
  }

  const create = async (route: string, body: object) => (JSON.parse(await call(route, body)) as { Id: string }).Id;
  const inspect = async (id: string) => JSON.parse(await call(`GET /containers/${id}/json`)) as Description;
  const findPort = async (id: string) => Object.values((await inspect(id)).NetworkSettings.Ports)[0]?.[0]?.HostPort;

  async function copy(id: string, name: string, text: string) {
    await call(`PUT /containers/${id}/archive?path=/`, await packTar([{ header: { name, size: text.length }, body: text }]));
  }

  async function start(config: object) {
    const id = await create('POST /containers/create', config);
    await call(`POST /containers/${id}/start`);
    return id;
  }

  async function startKafka({ Env = [] as string[], files = {}, config = {}, lastLines = '' } = {}) {
    const id = await start({
      Image: 'apache/kafka',
      Hostname: 'kafka',
      Env: [...KAFKA_VARIABLES, ...Env],
      Cmd: ['sh', '-c', `while [ ! -f ${START_SCRIPT} ]; do sleep 0.1; done; ${START_SCRIPT}`],
      ...config,
      HostConfig: { PortBindings: { '9093/tcp': [{ HostPort: '' }] }, ...(config as { HostConfig?: object }).HostConfig },
    });

    const address = `localhost:${await findPort(id)}`;
    for (const [name, text] of Object.entries<string>(files)) await copy(id, name, text);
    const listeners = `PLAINTEXT://${address},BROKER://kafka:9092`;
    await copy(
      id,
      START_SCRIPT,
      `#!/bin/bash\nexport KAFKA_ADVERTISED_LISTENERS=${listeners}\n${lastLines || '/etc/kafka/docker/run'}`,
    );
    return { id, address };
  }

  async function exec(id: string, script: string) {
    const execId = await create(`POST /containers/${id}/exec`, { Cmd: ['sh', '-c', script], Tty: true });
    const output = await call(`POST /exec/${execId}/start`, {});
    const { ExitCode } = JSON.parse(await call(`GET /exec/${execId}/json`)) as { ExitCode: number };
    return { output, exitCode: ExitCode };
  }

  /** SIGTERM lets the command pass, and SIGHUP lets it fail. */
  function end(signal: NodeJS.Signals = 'SIGTERM') {
    run.process.kill(signal);
    return run.ended;
  }

  return {
    pid: run.process.pid ?? 0,
    variables,
    socketPath,
    call,
    create,
    inspect,
    findPort,
    copy,
    start,
    startKafka,
    exec,
    end,
  };
}
