/** The clients of a set-up to which `--user` or `--tls auto` is added. */
import { isDeepStrictEqual } from 'node:util';
import { type Client, listClients } from '../set-ups/questions.ts';
import type { Listener, Login, Protocol, SetUp } from '../set-ups/set-up.ts';

export interface Flags {
  readonly hasUser: boolean;
  readonly hasTls: boolean;
}

export interface FlaggedClient extends Client {
  /** Its question in Apache Kafka's answers, which know no flags. Undefined if it lacks what a flag demands. */
  readonly recordedQuestion: string | undefined;
}

const USER = { user: 'user-of-the-flag', password: 'password-of-the-flag' };
const FLAG_LOGINS: readonly Login[] = [
  { mechanism: 'PLAIN', ...USER },
  { mechanism: 'SCRAM-SHA-256', ...USER },
];

export const formatFlags = ({ hasUser, hasTls }: Flags): string[] => [
  ...(hasTls ? ['--tls', 'auto'] : []),
  ...(hasUser ? ['--user', `${USER.user}:${USER.password}`] : []),
];

/** The clients of the set-up itself, and those of its listeners as the flags secure them. */
export function listFlaggedClients(setUp: SetUp, flags: Flags): FlaggedClient[] {
  const recordedClients = listClients(setUp);
  const logins = [...(flags.hasUser ? FLAG_LOGINS : []), ...(setUp.logins ?? [])];

  return setUp.listeners.flatMap((listener) => {
    const ownClients = recordedClients.filter((client) => client.listener === listener);
    const addsTls = flags.hasTls && listener.isController !== true && !listener.protocol.endsWith('SSL');
    const addsUser = flags.hasUser && listener.isController !== true && !listener.protocol.startsWith('SASL');

    const findRecordedQuestion = ({ tls, login }: Client): string | undefined => {
      if (addsTls && tls === undefined) return undefined;
      if (addsUser && !FLAG_LOGINS.some((flagLogin) => isDeepStrictEqual(flagLogin, login))) return undefined;
      return findClient(ownClients, { tls: addsTls ? undefined : tls, login: addsUser ? undefined : login })?.question;
    };

    const securedClients = listClients({ ...setUp, logins, listeners: [secureListener(listener, addsTls, addsUser)] });
    const clients = [...securedClients, ...ownClients.filter((client) => findClient(securedClients, client) === undefined)];
    return clients.map((client) => ({ ...client, recordedQuestion: findRecordedQuestion(client) }));
  });
}

const findClient = (clients: readonly Client[], { tls, login }: Pick<Client, 'tls' | 'login'>): Client | undefined =>
  clients.find((client) => isDeepStrictEqual([client.tls, client.login], [tls, login]));

function secureListener(listener: Listener, addsTls: boolean, addsUser: boolean): Listener {
  const transport = addsTls || listener.protocol.endsWith('SSL') ? 'SSL' : 'PLAINTEXT';
  const protocol: Protocol = addsUser || listener.protocol.startsWith('SASL') ? `SASL_${transport}` : transport;
  return { ...listener, protocol };
}
