/**
 * `blumfeld explain`: explains why a consumer gets no records. Uses Kafka's protocol, which works
 * with any cluster. If available, it asks a Blumfeld broker's HTTP control API, which has more
 * details about clients.
 */
import { escapeJsonControlCharacters, escapeMultilineText } from '../basics/control-characters.ts';
import {
  buildExplanation,
  type Explanation,
  formatExplanationParagraphs,
} from '../inspect/explain/cause.ts';
import type { Question } from '../inspect/explain/question.ts';
import {
  explainViaKafkaProtocol,
  explainUnreachableBrokers,
} from '../inspect/explain/with-kafka.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import { NodeDocumentFetcher } from '../world/node/node-documents.ts';
import { defineCommand } from './framework/command.ts';
import { CONNECTION_FLAGS, createKafkaClient } from './client/client-config.ts';
import { readConfigVariable } from './client/client-source.ts';
import { findTarget, FOLDER_FLAGS } from './client/target.ts';
import { toCommandFailure } from './client/failure.ts';
import { valueFlag, booleanFlag, type FlagValues } from './framework/flags.ts';
import { getOwnValue } from '../basics/own-value.ts';

const QUESTION_FIELD_BY_KIND: Readonly<Record<string, keyof Question>> = {
  group: 'group',
  topic: 'topic',
  transaction: 'transactionalId',
};

/** `blumfeld run` sets these environment variables for its command. */
const CONTROL_URL_VARIABLE = 'BLUMFELD_CONTROL';
const TOKEN_VARIABLE = 'BLUMFELD_CONTROL_TOKEN';

const USAGE =
  'blumfeld explain takes group, topic or transaction, and a name; see blumfeld explain --help';

const FLAGS = {
  ...CONNECTION_FLAGS,
  ...FOLDER_FLAGS,
  control: valueFlag(
    'URL',
    'control interface of the same cluster, from the ready line: adds causes that only Blumfeld can find',
    {
      defaultDescription: `\`${CONTROL_URL_VARIABLE}\``,
    },
  ),
  json: booleanFlag('prints a list of causes, for programs'),
};

/** An explanation, with the address of the server that gave it. */
interface SourcedExplanation extends Explanation {
  /** The server that was asked, as `--json` prints it. */
  readonly asked: string;
}

export const EXPLAIN_COMMAND = defineCommand({
  positionalChoices: [Object.keys(QUESTION_FIELD_BY_KIND)],
  usage: 'NAME',
  description:
    'explains why a consumer gets nothing, a group keeps rebalancing or a transaction stays open, in any Kafka cluster',
  flags: FLAGS,
  describeError: (error) => ({ line: getErrorMessage(toCommandFailure(error)), exitCode: 1 }),
  async run({ values, positionals }) {
    const [kind = '', name, ...extraArgs] = positionals;
    const questionField = getOwnValue(QUESTION_FIELD_BY_KIND, kind);
    if (questionField === undefined || name === undefined || extraArgs.length > 0) {
      throw new Error(USAGE);
    }

    const explanation = await fetchExplanation({ [questionField]: name }, values);
    const paragraphs = formatExplanationParagraphs(explanation);
    const isOneLine = !paragraphs.join('\n').includes('\n');
    const text = escapeMultilineText(
      [...paragraphs, `Asked ${explanation.asked}.`].join(isOneLine ? ' ' : '\n\n'),
    );

    const output = values.json ? escapeJsonControlCharacters(JSON.stringify(explanation)) : text;
    process.stdout.write(`${output}\n`);
    return 0;
  },
});

async function fetchExplanation(
  question: Question,
  flagValues: FlagValues<typeof FLAGS>,
): Promise<SourcedExplanation> {
  const { 'bootstrap-server': servers, 'command-config': file } = flagValues;
  const { env } = process;
  const controlUrl =
    flagValues.control ?? (servers === undefined ? env[CONTROL_URL_VARIABLE] : undefined);
  const isClusterSpecified = [
    servers,
    file,
    readConfigVariable(env),
    env['KAFKA_BOOTSTRAP_SERVERS'] || undefined,
  ].some((setting) => setting !== undefined);

  if (!isClusterSpecified && controlUrl !== undefined) {
    return fetchControlExplanation(controlUrl, question);
  }

  const target = await findTarget({ servers, file, project: flagValues.project }, env);
  const client = createKafkaClient(target.config);
  try {
    const { clusterId } = await client.getClusterMetadata();
    const queriedServer = `${client.bootstrapServers}, cluster ${clusterId}`;
    if (controlUrl === undefined) {
      const explanation = await explainViaKafkaProtocol(
        question,
        client,
        undefined,
        target.file?.value,
      );
      return { ...explanation, asked: queriedServer };
    }

    const controlClusterId = await fetchControlClusterId(controlUrl);
    if (controlClusterId === clusterId) {
      // First try the advertised addresses from here. The control interface cannot tell whether
      // clients reach them.
      const unreachableCauses = await explainUnreachableBrokers(client);
      return unreachableCauses.length > 0
        ? { ...buildExplanation(unreachableCauses), asked: queriedServer }
        : await fetchControlExplanation(controlUrl, question);
    }

    throw new Error(
      `--control ${new URL(controlUrl).origin} belongs to cluster ${controlClusterId}, and ${client.bootstrapServers} to cluster ${clusterId}; leave --control out, or name the control interface of the same cluster`,
    );
  } finally {
    client.close();
  }
}

async function fetchControlExplanation(
  controlUrl: string,
  question: Question,
): Promise<SourcedExplanation> {
  const responseBody = await callControlApi(controlUrl, 'explain', question);
  const explanation = JSON.parse(responseBody) as Explanation;
  return { ...explanation, asked: new URL(controlUrl).origin };
}

/**
 * Returns the cluster id behind a control interface. The interface of a whole cluster responds with
 * a list of its brokers.
 */
async function fetchControlClusterId(controlUrl: string): Promise<string | undefined> {
  type Identity = { readonly clusterId?: string };
  const response = JSON.parse(await callControlApi(controlUrl, 'broker')) as Identity & {
    readonly brokers?: readonly { readonly answer?: Identity }[];
  };

  return (
    response.clusterId ??
    response.brokers?.find((broker) => broker.answer !== undefined)?.answer?.clusterId
  );
}

async function callControlApi(
  controlUrl: string,
  path: string,
  parameters: Question = {},
): Promise<string> {
  if (!URL.canParse(controlUrl) || !/^https?:$/.test(new URL(controlUrl).protocol)) {
    throw new Error(`--control ${controlUrl} is not a URL; write one like http://localhost:9080`);
  }

  const url = new URL(`/api/${path}`, controlUrl);
  // Send the token from the URL, as the ready line prints it, or from the variable. A broker with
  // users requires it even for reading.
  const token = new URL(controlUrl).searchParams.get('token') ?? process.env[TOKEN_VARIABLE];
  for (const [name, value] of Object.entries(parameters) as [string, string][]) {
    url.searchParams.set(name, value);
  }

  try {
    return await new NodeDocumentFetcher().read(
      url.href,
      undefined,
      token === undefined ? {} : { authorization: `Bearer ${token}` },
    );
  } catch (error) {
    throw new Error(
      `${url.origin} gave no explanation: ${getErrorMessage(error)}. Is it the control interface in the ready line of the broker?`,
      { cause: error },
    );
  }
}
