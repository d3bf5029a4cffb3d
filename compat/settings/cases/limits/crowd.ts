/** Clients of kafkajs that each open one connection, and keep it. */
import { connect, type Socket } from 'node:net';
import kafkajs, { type KafkaConfig } from 'kafkajs';

type State = 'waiting' | 'served' | 'refused' | 'closed by the broker' | 'left';

interface Member {
  state: State;
  socket?: Socket;
}

const LONGER_THAN_ANY_CASE_MS = 600_000;

/** A client that neither retries nor gives up. */
export const createPatientClient = (port: number, config: Partial<KafkaConfig> = {}): kafkajs.Kafka =>
  new kafkajs.Kafka({
    brokers: [`127.0.0.1:${port}`],
    logLevel: kafkajs.logLevel.NOTHING,
    retry: { retries: 0 },
    connectionTimeout: LONGER_THAN_ANY_CASE_MS,
    enforceRequestTimeout: false,
    ...config,
  });

export class Crowd {
  readonly #members: Member[];

  /** `from` is an address of the loopback interface. */
  constructor(port: number, size: number, from = '127.0.0.1') {
    this.#members = Array.from({ length: size }, () => openMember(port, from));
  }

  count(...states: readonly State[]): number {
    return this.#members.filter(({ state }) => states.includes(state)).length;
  }

  /** Such as `10 served, 5 waiting`. */
  summarize(): string {
    const states = [...new Set(this.#members.map(({ state }) => state))].sort();
    return states.map((state) => `${this.count(state)} ${state}`).join(', ');
  }

  /** Closes the connections of the clients in these states. */
  leave(states: readonly State[] = ['served', 'waiting']): void {
    for (const member of this.#members.filter(({ state }) => states.includes(state))) {
      member.state = 'left';
      // kafkajs keeps its timers unless the socket fails.
      member.socket?.destroy(new Error('the client leaves'));
    }
  }
}

function openMember(port: number, localAddress: string): Member {
  const member: Member = { state: 'waiting' };
  const noteClose = (): void => {
    if (member.state === 'waiting') member.state = 'refused';
    if (member.state === 'served') member.state = 'closed by the broker';
  };

  const client = createPatientClient(port, {
    socketFactory({ host, onConnect }) {
      member.socket = connect({ host, port, localAddress }, onConnect).on('close', noteClose);
      member.socket.once('data', () => (member.state = 'served'));
      return member.socket;
    },
  });
  client
    .admin({ retry: { retries: 0 } })
    .connect()
    .catch(noteClose);
  return member;
}
