/** Limits on connections. As in production, the brokers have a listener of their own. */
import { ConfigResourceType } from '../../../../src/wire/config-resource.ts';
import { freePort } from '../../../free-port.ts';
import type { Nodes } from '../../../nodes.ts';
import { lastAnswer } from '../../../until.ts';
import type { Case, ClusterPlan } from '../../case.ts';
import { createPatientClient, Crowd } from './crowd.ts';
import {
  alterConfigsAt,
  createReplicatedTopic,
  doesFollowerRejoin,
  FOLLOWER,
  PATIENCE_MS,
  settle,
  stopFollower,
} from './operator.ts';

const PASSWORDS = { short: 'p'.repeat(1000), long: 'p'.repeat(3000) };

/** The further ports of broker 1. */
const ports = { brokers: 0, sasl: 0 };

/** Uses the listener of the brokers, because the clients' one may be full. */
const alterLeader = (changes: Record<string, string | null>): Promise<void> =>
  alterConfigsAt({ host: '127.0.0.1', port: ports.brokers }, ConfigResourceType.BROKER, '1', changes);

type OpenCrowd = (size: number, options?: { readonly from?: string; readonly port?: number | undefined }) => Crowd;

/** Afterwards, the crowds leave and the limits are deleted. */
async function withLimits(nodes: Nodes, limits: Record<string, string>, work: (openCrowd: OpenCrowd) => Promise<void>) {
  const crowds: Crowd[] = [];
  await alterLeader(limits);
  try {
    await work((size, { from, port = nodes.portOf(1) } = {}) => {
      const crowd = new Crowd(port, size, from);
      crowds.push(crowd);
      return crowd;
    });
  } finally {
    for (const crowd of crowds) crowd.leave();
    await alterLeader(Object.fromEntries(Object.keys(limits).map((name) => [name, null])));
  }
}

async function awaitDecisions(crowd: Crowd): Promise<string> {
  await lastAnswer(() => crowd.count('waiting') === 0, Boolean, PATIENCE_MS);
  return crowd.summarize();
}

const total: Case = {
  name: 'clients take all connections',
  covers: ['max.connections'],
  async run({ nodes, answer }) {
    await createReplicatedTopic(nodes, 'total');
    await withLimits(nodes, { 'max.connections': '60' }, async (openCrowd) => {
      // The number of connections between the brokers is not compared.
      const crowd = openCrowd(75);
      const served = await settle(() => crowd.count('served'), 45);
      answer('of 75 clients, between 45 and 59 are served', served >= 45 && served < 60);
      answer('the others wait', crowd.count('waiting') === 75 - served);

      await stopFollower(nodes, 'total');
      answer('waiting clients take the place of a follower', (await settle(() => crowd.count('served'), served + 1)) > served);
      await nodes.start(FOLLOWER);
      answer('the follower rejoins the ISR', await doesFollowerRejoin(nodes, 'total'));
      answer('clients are closed for it', crowd.count('closed by the broker') > 0);

      await alterLeader({ 'max.connections': '30' });
      answer(
        'with a limit of 30, fewer than 30 remain',
        await lastAnswer(() => crowd.count('served') < 30, Boolean, PATIENCE_MS),
      );
    });
  },
};

const ofListener: Case = {
  name: 'clients take all connections of their listener, and its backlog',
  covers: ['max.connections', 'socket.listen.backlog.size'],
  async run({ nodes, answer }) {
    await withLimits(nodes, { 'listener.name.plaintext.max.connections': '10' }, async (openCrowd) => {
      const crowd = openCrowd(70);
      await settle(() => crowd.count('served'), 10);
      answer('70 clients', crowd.summarize());
      answer('a connection to the listener of the brokers', await awaitDecisions(openCrowd(1, { port: ports.brokers })));

      const leaveWhenServed = (): number => {
        crowd.leave(['served']);
        return crowd.count('waiting');
      };
      await lastAnswer(leaveWhenServed, (waiting) => waiting === 0, PATIENCE_MS);
      answer('if each client leaves once it is served', crowd.summarize());
    });

    const outcome = await alterLeader({ 'listener.name.plaintext.max.connections': '0' }).then(() => 'accepted', String);
    answer('a limit of 0', outcome);
  },
};

const perAddress: Case = {
  name: 'clients take all connections of their address',
  covers: ['max.connections.per.ip', 'max.connections.per.ip.overrides'],
  differences: [
    {
      question: 'to the controller',
      reason: 'The limits on the number and the rate of connections do not apply to the listener of a controller.',
    },
  ],
  async run({ nodes, answer }) {
    await createReplicatedTopic(nodes, 'address');
    await stopFollower(nodes, 'address');
    const limits = { 'max.connections.per.ip': '30', 'max.connections.per.ip.overrides': '127.0.0.3:2' };
    await withLimits(nodes, limits, async (openCrowd) => {
      answer('35 clients of one address', await awaitDecisions(openCrowd(35, { from: '127.0.0.2' })));
      answer('5 clients of an address with 2', await awaitDecisions(openCrowd(5, { from: '127.0.0.3' })));

      const asBroker = openCrowd(1, { from: '127.0.0.2', port: ports.brokers });
      answer('a connection of a full address to the listener of the brokers', await awaitDecisions(asBroker));
      const toController = openCrowd(5, { from: '127.0.0.3', port: nodes.controllers()[0]?.port });
      answer('5 connections of the address with 2 to the controller', await awaitDecisions(toController));

      await nodes.start(FOLLOWER);
      answer('a follower with another address rejoins the ISR', await doesFollowerRejoin(nodes, 'address'));
    });
  },
};

const login: Case = {
  name: 'a login is too large',
  covers: ['sasl.server.max.receive.size'],
  async run({ answer }) {
    for (const [username, password] of Object.entries(PASSWORDS)) {
      const admin = createPatientClient(ports.sasl, { sasl: { mechanism: 'plain', username, password } }).admin();
      const outcome = await admin.connect().then(
        () => 'admitted',
        (error: Error) => (/closed connection|ECONNRESET/i.test(error.message) ? 'connection closed' : error.message),
      );
      answer(`a password of ${password.length} bytes`, outcome);
      await admin.disconnect();
    }
  },
};

const rate: Case = {
  name: 'clients connect too fast',
  covers: ['max.connection.creation.rate'],
  async run({ nodes, answer }) {
    await createReplicatedTopic(nodes, 'rate');
    await stopFollower(nodes, 'rate');
    await withLimits(nodes, { 'max.connection.creation.rate': '2' }, async (openCrowd) => {
      const crowd = openCrowd(60);
      await lastAnswer(() => crowd.count('served') > 0, Boolean, PATIENCE_MS);
      answer('a later connection to the listener of the brokers', await awaitDecisions(openCrowd(1, { port: ports.brokers })));
      answer('it has overtaken waiting clients', crowd.count('waiting') > 0);

      await nodes.start(FOLLOWER);
      answer('the follower rejoins the ISR', await doesFollowerRejoin(nodes, 'rate'));
      await alterLeader({ 'max.connection.creation.rate': '1000' });
      answer('60 clients, after the rate was raised', await awaitDecisions(crowd));
    });
  },
};

export const CONNECTIONS: ClusterPlan = {
  name: 'limits-connections',
  settings: [
    'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,BROKERS:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT',
    'inter.broker.listener.name=BROKERS',
    'sasl.enabled.mechanisms=PLAIN',
    'sasl.server.max.receive.size=2000',
    `listener.name.sasl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_short="${PASSWORDS.short}" user_long="${PASSWORDS.long}";`,
  ],
  async prepare() {
    ports.brokers = await freePort();
    ports.sasl = await freePort();
    const brokerPorts = [ports.brokers, await freePort(), await freePort()];
    return {
      settingsOf({ id, port, controllerPort }) {
        const listeners = [`PLAINTEXT://127.0.0.1:${port}`, `BROKERS://127.0.0.1:${brokerPorts[id - 1]}`];
        if (id === 1) listeners.push(`SASL://127.0.0.1:${ports.sasl}`, `CONTROLLER://127.0.0.1:${controllerPort}`);
        return [`listeners=${listeners.join()}`];
      },
    };
  },
  cases: [total, ofListener, perAddress, login, rate],
};
