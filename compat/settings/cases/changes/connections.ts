/** Settings of the listeners and their connections, and values from config providers. */
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { batchOf } from '../../../cluster/calls.ts';
import { freePort } from '../../../free-port.ts';
import { until } from '../../../until.ts';
import { buildChangeCase, happens, nameError, type Probe, type Step } from './change.ts';
import { send } from './partition.ts';

/** ApiVersions v0 without a client id. */
const REQUEST = Buffer.from('0000000a0012000000000001ffff', 'hex');
const ROUNDS = [0, 1, 2];

/** Opens connections that each send a request, and closes them after `observe`. */
async function withConnections<T>(
  port: number,
  localAddress: string,
  count: number,
  observe: (counts: { answered: number; closed: number }) => Promise<T>,
): Promise<T> {
  const counts = { answered: 0, closed: 0 };
  const sockets = Array.from({ length: count }, () => {
    const socket = connect({ host: '127.0.0.1', port, localAddress });
    socket.on('error', () => undefined);
    socket.once('data', () => counts.answered++);
    socket.once('close', () => counts.closed++);
    socket.write(REQUEST);
    return socket;
  });
  try {
    return await observe(counts);
  } finally {
    for (const socket of sockets) socket.destroy();
  }
}

const countAdmitted = (port: number, localAddress: string, count: number): Promise<number> =>
  withConnections(port, localAddress, count, async (counts) => {
    await until('each connection is answered or closed', () => counts.answered + counts.closed >= count);
    return counts.answered;
  });

/** Each round has its own address, because the broker may still count the connections of the round before. */
const probeAddress = (question: string, lastByte: number): Probe => ({
  question,
  ask: ({ nodes, round }) => countAdmitted(nodes.portOf(2), `127.0.${round}.${lastByte}`, 6),
});

const probeBurst = (count: number): Probe => ({
  question: `${count} new connections are answered at once`,
  ask: ({ nodes, isChanged }) =>
    withConnections(nodes.portOf(2), '127.0.0.1', count, (counts) => happens(!isChanged, () => counts.answered === count)),
});

const LIMITS = {
  'max.connections': '40',
  'max.connections.per.ip': '2',
  'max.connections.per.ip.overrides': ['127.0.0.1:1000', ...ROUNDS.map((round) => `127.0.${round}.3:4`)].join(),
};

export const CONNECTION_COUNTS = buildChangeCase({
  name: 'numbers of connections',
  covers: Object.keys(LIMITS),
  steps: () => [
    {
      settings: LIMITS,
      isForBroker2: true,
      probes: [
        probeAddress('admitted connections of an address', 2),
        probeAddress('admitted connections of an address with an override', 3),
        probeBurst(45),
      ],
    },
  ],
});

export const CONNECTION_RATE = buildChangeCase({
  name: 'rate of connections',
  covers: ['max.connection.creation.rate'],
  steps: () => [{ settings: { 'max.connection.creation.rate': '5' }, isForBroker2: true, probes: [probeBurst(90)] }],
});

function buildProviderStep(folder: string): Step {
  const file = join(folder, 'sizes.properties');
  writeFileSync(file, 'batch=2000\n');
  return {
    settings: {
      'config.providers': 'file',
      'config.providers.file.class': 'org.apache.kafka.common.config.provider.FileConfigProvider',
      'message.max.bytes': `\${file:${file}:batch}`,
    },
    isForBroker2: true,
    probes: [
      {
        question: 'a batch above the size that a provider gives',
        topicConfigs: {},
        ask: async (context) => nameError((await send(context, batchOf(3000))).errorCode),
      },
    ],
  };
}

const FIXED_LISTENERS = 'A running broker refuses a change of `listeners`, whereas Apache Kafka adds and removes listeners.';
const STATIC_PROVIDERS =
  'Config providers resolve only the settings of the start, so a broker refuses a dynamic value that refers to one.';

export const LISTENERS = buildChangeCase({
  name: 'listeners and providers',
  covers: ['listeners', 'listener.security.protocol.map', 'config.providers'],
  differences: [
    { question: 'set listeners', reason: FIXED_LISTENERS },
    { question: 'an added listener, after', reason: FIXED_LISTENERS },
    { question: 'set config.providers', reason: STATIC_PROVIDERS },
    { question: 'a provider gives, after', reason: STATIC_PROVIDERS },
  ],
  async steps({ nodes, folder }) {
    const port = await freePort();
    const protocols = 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,ADDED:PLAINTEXT';
    return [
      { settings: { 'listener.security.protocol.map': protocols }, isForBroker2: true, probes: [] },
      {
        settings: { listeners: `PLAINTEXT://127.0.0.1:${nodes.portOf(2)},ADDED://127.0.0.1:${port}` },
        isForBroker2: true,
        probes: [{ question: 'admitted connections of an added listener', ask: () => countAdmitted(port, '127.0.0.1', 1) }],
      },
      buildProviderStep(folder),
    ];
  },
});
