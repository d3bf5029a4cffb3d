/** A schema registry over a broker in this process, with a simple schema format, for tests of everything but the formats. */
import { createInProcessClient } from '../../src/lab/own-broker.ts';
import { Broker } from '../../src/library/broker.ts';
import { getLeaderTopicEnd } from '../../src/broker/registry/topic-end.ts';
import type { RegistryHost } from '../../src/library/registry/registry-access.ts';
import { InvalidSchema, type ParsedSchema, type SchemaFormat, type SchemaType } from '../../src/registry/formats/format.ts';
import { Registry } from '../../src/registry/registry.ts';
import { createRegistryHandler } from '../../src/registry/registry-http.ts';
import type { HttpHandler } from '../../src/world/http.ts';

/**
 * Schemas of this format are lists of fields, such as `a b?`. A reader requires all fields without a question mark. Referenced
 * schemas are written `@name`.
 */
const fieldsFormat = (type: SchemaType): SchemaFormat => {
  const fieldsOf = (text: string): readonly string[] => text.trim().split(/\s+/);
  return {
    type,
    parse(text, referenced): ParsedSchema {
      if (/[^\w\s?@]/.test(text)) throw new InvalidSchema(`unexpected text in ${text}`);
      const fields = fieldsOf(text);
      const missing = fields.find((field) => field.startsWith('@') && !referenced.has(field.slice(1)));
      if (missing !== undefined) throw new InvalidSchema(`${missing} is unknown`);
      const canonical = fields.join(' ');
      return {
        text: canonical,
        toNormalizedText: () => fields.toSorted().join(' '),
        toIdentityKey: () =>
          fields.map((field) => (field.startsWith('@') ? (referenced.get(field.slice(1)) ?? '') : field)).join(' '),
        toFormat: (format) => (format === 'upper' ? canonical.toUpperCase() : undefined),
      };
    },
    findIncompatibilities(reader, writer, { reader: one, writer: other }) {
      const written = fieldsOf(writer.text).map((field) => field.replace('?', ''));
      return fieldsOf(reader.text)
        .filter((field) => !field.endsWith('?') && !written.includes(field))
        .map((field) => `the ${one} schema requires ${field}, which the ${other} schema lacks`);
    },
  };
};

const FORMATS: readonly SchemaFormat[] = (['JSON', 'PROTOBUF', 'AVRO'] as const).map(fieldsFormat);

export interface Answered {
  readonly status: number;
  readonly type: string | undefined;
  /** The parsed body, or its text if it is not JSON. */
  readonly body: unknown;
}

export interface SmallRegistry {
  readonly broker: Broker;
  readonly registry: Registry;
  /** Sends a request such as `GET /subjects`. */
  ask(request: string, body?: object | string, headers?: Readonly<Record<string, string>>): Promise<Answered>;
  /** Registers a schema and returns its id. */
  register(subject: string, schema: string, more?: object): Promise<number>;
  /** Returns the error code of a request, or 200. */
  codeOf(request: string, body?: object): Promise<number>;
  stop(): Promise<void>;
}

export async function smallRegistry(options: Parameters<typeof Broker.start>[0] = {}): Promise<SmallRegistry> {
  const broker = await Broker.start({ port: 0, ...options });
  const { registry, ask } = registryOver(broker.registryHost);
  return {
    broker,
    registry,
    ask,
    async register(subject, schema, more = {}) {
      const { status, body } = await ask(`POST /subjects/${encodeURIComponent(subject)}/versions`, {
        schema,
        ...more,
      });
      if (status !== 200) throw new Error(JSON.stringify(body));
      return (
        body as {
          readonly id: number;
        }
      ).id;
    },
    async codeOf(request, body) {
      const answer = await ask(request, body);
      return answer.status === 200 ? 200 : (answer.body as { readonly error_code: number }).error_code;
    },
    stop: () => broker.stop(),
  };
}

/** A registry of its own, as after a restart. */
export function registryOver(running: RegistryHost, formats = FORMATS): Pick<SmallRegistry, 'registry' | 'ask'> {
  const end = (topic: string) => getLeaderTopicEnd(running.services.partitions.find(topic, 0));
  const registry = new Registry({ kafka: createInProcessClient(running), formats, topic: '_schemas', getTopicEnd: end });
  const log = (sentence: string, { error }: { readonly error: unknown }): never => {
    throw new Error(sentence, { cause: error });
  };
  return { registry, ask: askerOf(createRegistryHandler({ registry, log })) };
}

function askerOf(handler: HttpHandler): SmallRegistry['ask'] {
  return async (request, body, headers = {}) => {
    const [method = '', target = ''] = request.split(' ');
    const json = body === undefined ? '' : JSON.stringify(body);
    const bytes = Buffer.from(typeof body === 'string' ? body : json);
    const answer = await handler({
      method,
      target,
      headers,
      localHost: '127.0.0.1',
      signal: new AbortController().signal,
      body: (maxBytes) => Promise.resolve(bytes.length > maxBytes ? undefined : bytes),
    });
    const text = answer.body as string;
    return { status: answer.status, type: answer.headers['content-type'], body: readable(text) };
  };
}

function readable(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}
