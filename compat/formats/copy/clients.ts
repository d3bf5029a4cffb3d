/**
 * Talks to the programs with the real serializers. Each runs once for the whole suite. It reads a request from each line, as
 * JSON, and prints a line with `{ result }` or `{ error }`.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { endsWithThis } from '../../../test/support/own-children.ts';

export const MARKER_PATTERN = /mrk[a-z]{9}/g;

/** protoc warns of each unused import before a real error. */
const MAX_SHOWN_CHARACTERS = 1500;

/** The names that lead to each marker, such as `value.body.f1`. `*` stands for a name that no exception has. */
export type MarkerPaths = Readonly<Record<string, string>>;

/** A random schema with values. Each has the string `id`. */
export interface Sample {
  readonly format: 'AVRO' | 'PROTOBUF' | 'JSON';
  readonly schema: string;
  readonly references: readonly { readonly name: string; readonly schema: string }[];
  /** Avro: the schema with its references inside. Protobuf: a FileDescriptorSet in base64. */
  readonly definitions?: string;
  /** Protobuf: the package of the messages `Order` and `Key`. */
  readonly package?: string;
  /** Protobuf: whether the text is registered first. Otherwise, the serializer registers its descriptor. */
  readonly isRegisteredAsText?: boolean;
  /** Whether values have an `Any` whose type the schema does not import. A masked copy may refuse them. */
  readonly hasUnknownAny?: boolean;
  /** `data` is JSON, or Avro or Protobuf in hex. */
  readonly values: readonly { readonly data: string; readonly markers: MarkerPaths }[];
}

export interface Key {
  readonly id: string;
  readonly region: string;
}

export interface NewRecord {
  readonly timestamp: number;
  readonly key: Key;
  readonly data: string | null;
  readonly headers: Readonly<Record<string, string>>;
}

/** `value` is any text that is equal for equal values. */
export type ReadRecord = { readonly key: Key; readonly value: string } | { readonly error: string };

interface Place {
  readonly servers: string;
  readonly registry: string;
  readonly topic: string;
  readonly sample: Sample;
  readonly keySchema: string;
}

interface Actions {
  generate(request: { seed: number; schemaCount: number; valueCount: number }): readonly Sample[];
  /** Serializes the records, and sends them with the producer's own partitioner. */
  write(request: Place & { records: readonly NewRecord[] }): null;
  /** Deserializes keys and values, which are in hex. */
  read(request: Place & { records: readonly { key: string; value: string }[] }): readonly ReadRecord[];
}

export interface Client extends AsyncDisposable {
  readonly name: string;
  ask<Action extends keyof Actions>(
    action: Action,
    request: Parameters<Actions[Action]>[0],
  ): Promise<ReturnType<Actions[Action]>>;
}

/** `program`: a command with its arguments, separated by spaces. */
export function startProgram(name: string, program: string): Client {
  const [command = '', ...args] = program.split(' ');
  const child = endsWithThis(spawn(command, args));
  const closed = once(child, 'close');
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  let stderr = '';
  child.stderr.on('data', (chunk: Buffer) => void (stderr += chunk.toString()));
  // `ask` reports a program that has ended.
  child.stdin.on('error', () => undefined);

  return {
    name,
    async ask(action, request) {
      child.stdin.write(`${JSON.stringify({ action, ...request })}\n`);
      const line = await lines.next();
      if (line.done === true) {
        await closed;
        throw new Error(`the program for ${name} has ended: ${stderr.slice(-MAX_SHOWN_CHARACTERS)}`);
      }

      const { result, error } = JSON.parse(line.value) as { result: never; error?: string };
      if (error !== undefined) throw new Error(`${name} cannot ${action}: ${error}`);
      return result;
    },
    async [Symbol.asyncDispose]() {
      child.stdin.end();
      await closed;
    },
  };
}
