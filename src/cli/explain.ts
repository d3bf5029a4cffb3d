/**
 * `blumfeld explain`: explains why a consumer gets no records. Uses Kafka's protocol, which works with any cluster, and a control
 * interface for details about clients that only Blumfeld records.
 */
import { escapeJsonControlCharacters, escapeMultilineText } from '../basics/control-characters.ts';
import type { KafkaClient } from '../client/kafka-client.ts';
import { explained, type Explanation, paragraphsOf } from '../inspect/explain/cause.ts';
import type { Question } from '../inspect/explain/question.ts';
import { explainWithKafka, unreachableBrokers } from '../inspect/explain/with-kafka.ts';
import { formatHostAndPort } from '../basics/host-and-port.ts';
import { Refusal } from '../wire/refusal.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import { NodeDocuments } from '../world/node-documents.ts';
import { command } from './command.ts';
import { CONNECTION_FLAGS, clientConfig, clientOf } from './client/client-config.ts';
import { failureOf } from './client/failure.ts';
import { single, toggle, type Values } from './flags.ts';

const KINDS: Readonly<Record<string, keyof Question>> = { group: 'group', topic: 'topic', transaction: 'transactionalId' };
const CONTROL = 'http://localhost:9080';
/** `blumfeld run` sets these environment variables for its command. */
const PLACE_VARIABLE = 'BLUMFELD_CONTROL';
const TOKEN_VARIABLE = 'BLUMFELD_CONTROL_TOKEN';
const USAGE = 'blumfeld explain takes group, topic or transaction, and a name; see blumfeld explain --help';

const FLAGS = {
  ...CONNECTION_FLAGS,
  control: single('URL', 'control interface of the same cluster, from the ready line: adds causes that only Blumfeld can find', {
    otherwise: `\`${PLACE_VARIABLE}\``,
  }),
  json: toggle('prints a list of causes, for programs'),
};

/** An explanation, with the address of the server that gave it. */
interface Answer extends Explanation {
  readonly asked: string;
}

export const EXPLAIN = command({
  choices: [Object.keys(KINDS)],
  usage: 'NAME',
  about: 'explains why a consumer gets nothing, a group keeps rebalancing or a transaction stays open, in any Kafka cluster',
  flags: FLAGS,
  complaint: (error) => ({ line: getErrorMessage(failureOf(error)), exitCode: 1 }),
  async run({ values, positionals }) {
    const [kind = '', name, ...more] = positionals;
    const parameter = Object.hasOwn(KINDS, kind) ? KINDS[kind] : undefined;
    if (parameter === undefined || name === undefined || more.length > 0) throw new Error(USAGE);
    const answer = await answerOf({ [parameter]: name }, values);
    const paragraphs = paragraphsOf(answer);
    const isOneLine = !paragraphs.join('\n').includes('\n');
    const text = escapeMultilineText([...paragraphs, `Asked ${answer.asked}.`].join(isOneLine ? ' ' : '\n\n'));
    process.stdout.write(`${values.json ? escapeJsonControlCharacters(JSON.stringify(answer)) : text}\n`);
    return 0;
  },
});

async function answerOf(question: Question, places: Values<typeof FLAGS>): Promise<Answer> {
  const { 'bootstrap-server': servers, 'command-config': file } = places;
  const { env } = process;
  const control = places.control ?? (servers === undefined ? env[PLACE_VARIABLE] : undefined);
  const isNamed = [servers, file, env['KAFKA_BOOTSTRAP_SERVERS'] || undefined].some((place) => place !== undefined);
  // If a control interface or its token is given but no Kafka cluster, asks only the control interface.
  if (!isNamed && (control ?? env[TOKEN_VARIABLE]) !== undefined) return answerOfControl(control ?? CONTROL, question);
  const client = clientOf(clientConfig({ servers, file }, env));
  try {
    const { clusterId } = await client.cluster();
    const asked = `${addressesOf(client)}, cluster ${clusterId}`;
    if (control === undefined) return { ...(await explainWithKafka(question, client)), asked };
    const other = await clusterOf(control);
    if (other === clusterId) {
      // Only a client can try the advertised addresses.
      const unreachable = await unreachableBrokers(client);
      return unreachable.length > 0 ? { ...explained(unreachable), asked } : await answerOfControl(control, question);
    }
    throw new Error(
      `--control ${new URL(control).origin} belongs to cluster ${other}, and ${addressesOf(client)} to cluster ${clusterId}; leave --control out, or name the control interface of the same cluster`,
    );
  } catch (error) {
    const isNowhere = !isNamed && error instanceof Refusal && error.kind === 'unavailable';
    const found = isNowhere ? await answerOfControl(CONTROL, question).catch(() => undefined) : undefined;
    if (found === undefined) throw error;
    return found;
  } finally {
    client.close();
  }
}

const addressesOf = ({ config }: KafkaClient): string => config.brokers.map(formatHostAndPort).join(',');

async function answerOfControl(control: string, question: Question): Promise<Answer> {
  const answer = JSON.parse(await read(control, 'explain', question)) as Explanation;
  return { ...answer, asked: new URL(control).origin };
}

/** Returns the cluster id behind a control interface. The interface of a whole cluster responds with a list of its brokers. */
async function clusterOf(control: string): Promise<string | undefined> {
  type Identity = { readonly clusterId?: string };
  const found = JSON.parse(await read(control, 'broker')) as Identity & {
    readonly brokers?: readonly { readonly answer?: Identity }[];
  };
  return found.clusterId ?? found.brokers?.find(({ answer }) => answer !== undefined)?.answer?.clusterId;
}

async function read(control: string, path: string, parameters: Question = {}): Promise<string> {
  if (!URL.canParse(control) || !/^https?:$/.test(new URL(control).protocol))
    throw new Error(`--control ${control} is not a URL; write one like ${CONTROL}`);
  const url = new URL(`/api/${path}`, control);
  // The address in the ready line contains the token. A broker with users requires the token even for reading.
  const token = new URL(control).searchParams.get('token') ?? process.env[TOKEN_VARIABLE];
  for (const [name, value] of Object.entries(parameters) as [string, string][]) url.searchParams.set(name, value);
  try {
    return await new NodeDocuments().read(url.href, undefined, token === undefined ? {} : { authorization: `Bearer ${token}` });
  } catch (error) {
    throw new Error(
      `${url.origin} gave no explanation: ${getErrorMessage(error)}. Is it the control interface in the ready line of the broker?`,
      { cause: error },
    );
  }
}
