/**
 * Tests which address each kind of client gets. A network namespace behind a veth pair stands for another machine. These checks
 * change the network, so they run only in the namespaces of `with-docker`.
 */
import { deepStrictEqual, match, strictEqual } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Network } from '../consistency/network.ts';
import { type Check, docker, inContainer, run } from './docker.ts';
import { partOf } from './manual.ts';

/** The start of a command line that runs Node.js in the client's place. */
export type Client = readonly string[];

const ON_HOST: Client = [process.execPath];
export const HOST_PRIVATE_ADDRESS = '10.0.0.254';
const HOST_PUBLIC_ADDRESS = '192.0.2.10';
const OTHER_MACHINE_ID = 7;

/** Sends Metadata of version 0. A whole client would go on to the advertised address, and wait for its timeout. */
const PRINT_ADVERTISED = `
  const socket = net.connect(process.argv[2], process.argv[1]);
  socket.write(Buffer.from('0000000e' + '0003' + '0000' + '00000001' + '0000' + '00000000', 'hex'));
  socket.once('data', (response) => {
    const hostEnd = 18 + response.readInt16BE(16);
    process.stdout.write(response.toString('utf8', 18, hostEnd) + ':' + response.readInt32BE(hostEnd));
    socket.destroy();
  });
`;
export const PRINT_STATUS = 'fetch(process.argv[1]).then(({ status }) => process.stdout.write(String(status)))';

export const runNode = ([command = '', ...args]: Client, ...nodeArgs: string[]): Promise<string> =>
  run(command, [...args, ...nodeArgs]);

export const askAdvertised = (client: Client, host: string, port: number): Promise<string> =>
  runNode(client, '--eval', PRINT_ADVERTISED, host, String(port));

const findAddress = async (container: string): Promise<string> =>
  (await docker('inspect', '--format', '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}', container)).trim();

async function writeAndRead(client: Client, server: string): Promise<void> {
  const blumfeld = `"$@" build/bin/main.cjs`;
  const topic = `--bootstrap-server ${server} greetings`;
  const script = `echo hello | ${blumfeld} produce ${topic} && ${blumfeld} consume ${topic}`;
  match(await run('sh', ['-c', script, 'sh', ...client]), /hello/);
}

/** The options of the guide's `docker run` command with this text. */
function readGuideOptions(text: string): string[] {
  const guide = readFileSync('docs/image.md', 'utf8');
  return partOf(guide, new RegExp(`^docker run (.*${text}.*) blumfeld$`, 'm')).split(' ');
}

/** The other machine has a private and a public address, and no route to any container. */
export async function withOtherMachine(test: (otherMachine: Client) => Promise<void>): Promise<void> {
  const network = await Network.open([OTHER_MACHINE_ID]);
  try {
    await network.addSubnet(HOST_PUBLIC_ADDRESS);
    await test([...network.within(OTHER_MACHINE_ID), process.execPath]);
  } finally {
    await network.close();
  }
}

async function withDockerNetwork(options: readonly string[], test: (name: string) => Promise<void>): Promise<void> {
  const name = (await docker('network', 'create', ...options, `advertised-${process.hrtime.bigint()}`)).trim();
  try {
    await test(name);
  } finally {
    await docker('network', 'rm', name);
  }
}

const followRecipe = (image: string, otherMachine: Client): Promise<void> =>
  inContainer(image, ['-p', '9080:9080', '-p', '8081:8081', ...readGuideOptions(HOST_PUBLIC_ADDRESS)], async () => {
    const published = `${HOST_PUBLIC_ADDRESS}:19092`;
    for (const client of [otherMachine, ON_HOST]) {
      strictEqual(await askAdvertised(client, HOST_PUBLIC_ADDRESS, 19_092), published);
      strictEqual(await askAdvertised(client, HOST_PRIVATE_ADDRESS, 19_092), published);
      await writeAndRead(client, published);

      for (const path of ['9080/health', '8081/subjects'])
        strictEqual(await runNode(client, '--eval', PRINT_STATUS, `http://${HOST_PUBLIC_ADDRESS}:${path}`), '200', path);
    }
  });

const followFirstCommand = (image: string, otherMachine: Client): Promise<void> =>
  inContainer(image, readGuideOptions('9080'), async () => {
    await writeAndRead(ON_HOST, 'localhost:9092');
    strictEqual(await runNode(ON_HOST, '--eval', PRINT_STATUS, 'http://localhost:9080/health'), '200');

    for (const port of [9092, 9080]) {
      const outcome = await askAdvertised(otherMachine, HOST_PRIVATE_ADDRESS, port).catch(String);
      match(outcome, /ECONNREFUSED/);
    }
  });

/** `OWN` stands for the container's own address. */
const OWN = 'its own';
const PLACES = ['loopback', 'private', 'public', 'same network', 'other network', 'inside'] as const;
type Answers = Readonly<Record<(typeof PLACES)[number], string>>;

function answersEachPlace(image: string, otherMachine: Client, variables: readonly string[], expected: Answers): Promise<void> {
  const environment = variables.flatMap((variable) => ['--env', variable]);
  const inNetwork = (network: string): Client => ['docker', 'run', '--rm', '--network', network, image, 'node'];

  return withDockerNetwork([], (network) =>
    inContainer(image, ['--network', network, '--publish', '19092:9092', ...environment], async (broker) => {
      const address = await findAddress(broker);
      const answers: Answers = {
        loopback: await askAdvertised(ON_HOST, '127.0.0.1', 19_092),
        private: await askAdvertised(otherMachine, HOST_PRIVATE_ADDRESS, 19_092),
        public: await askAdvertised(otherMachine, HOST_PUBLIC_ADDRESS, 19_092),
        'same network': await askAdvertised(inNetwork(network), broker, 9092),
        'other network': await askAdvertised(inNetwork('bridge'), HOST_PRIVATE_ADDRESS, 19_092),
        inside: await askAdvertised(['docker', 'exec', broker, 'node'], broker, 9092),
      };

      const named = PLACES.map((place) => [place, answers[place].replace(`${address}:9092`, OWN)]);
      deepStrictEqual(Object.fromEntries(named), expected);
    }),
  );
}

/** The host's clients come from the gateway, and the other containers do not. */
function knowsGateway(image: string, networkOptions: readonly string[], loopback: string): Promise<void> {
  const options = ['--publish', '19092:9092', '--env', 'BLUMFELD_PUBLISHED=localhost:19092'];
  return withDockerNetwork(networkOptions, async (network) => {
    const neighbour = (await docker('run', '--detach', '--network', network, image, 'sleep', '600')).trim();
    try {
      await inContainer(image, ['--network', network, ...options], async (broker) => {
        const address = await findAddress(broker);
        strictEqual(await askAdvertised(ON_HOST, loopback, 19_092), 'localhost:19092');
        strictEqual(await askAdvertised(['docker', 'exec', neighbour, 'node'], address, 9092), `${address}:9092`);
      });
    } finally {
      await docker('rm', '--force', neighbour);
    }
  });
}

const LOCALHOST = 'localhost:9092';
const NAMED = 'kafka.example:19092';
const IN_POD = 'KUBERNETES_SERVICE_HOST=10.96.0.1';
const DIRECT = { 'same network': OWN, inside: OWN };
const SET_UPS: readonly (readonly [name: string, variables: readonly string[], Answers])[] = [
  ['without a setting', [], { loopback: LOCALHOST, private: OWN, public: LOCALHOST, 'other network': LOCALHOST, ...DIRECT }],
  [
    'with a setting',
    [`BLUMFELD_PUBLISHED=${NAMED}`],
    { loopback: NAMED, private: NAMED, public: NAMED, 'other network': NAMED, ...DIRECT },
  ],
  [
    'with the variable of a pod',
    [IN_POD],
    { loopback: LOCALHOST, private: OWN, public: OWN, 'other network': LOCALHOST, ...DIRECT },
  ],
];

export const advertisedChecks = (image: string): readonly Check[] => [
  ["advertised, the guide's first command", () => withOtherMachine((other) => followFirstCommand(image, other))],
  ["advertised, the guide's command for other machines", () => withOtherMachine((other) => followRecipe(image, other))],
  ...SET_UPS.map(
    ([name, variables, expected]): Check => [
      `advertised, each kind of client ${name}`,
      () => withOtherMachine((other) => answersEachPlace(image, other, variables, expected)),
    ],
  ),
  [
    'advertised, a gateway at the end of its network',
    () => knowsGateway(image, ['--subnet', '172.28.5.0/24', '--gateway', '172.28.5.254'], '127.0.0.1'),
  ],
  ['advertised, a network with IPv6', () => knowsGateway(image, ['--ipv6', '--subnet', 'fd00:28::/64'], '::1')],
];
