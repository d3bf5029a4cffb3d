import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect } from 'chai';
import { createInProcessHttpCaller } from '../../../src/library/registry/in-process-http.ts';
import { parseStartWords } from '../../support/described-start.ts';
import { SchemaRegistry } from '../../../src/registry/client/schema-registry.ts';
import type { HttpClient } from '../../../src/world/http.ts';
import { createHttpClient } from '../../../src/world/node/node-http-caller.ts';
import { startRegistry, type TestRegistry } from '../../support/schema-registry.ts';

const money = { name: 'money.proto', subject: 'shop/money', version: 2 };
const line = { name: 'line.proto', subject: 'line', version: 1 };

const ANSWERS = {
  '/schemas/ids/1': { schema: '"string"' },
  '/schemas/ids/2': { schema: 'order', schemaType: 'PROTOBUF', references: [line, money] },
  '/subjects/line/versions/1?deleted=true': { schema: 'line', schemaType: 'PROTOBUF', references: [money] },
  '/subjects/shop%2Fmoney/versions/2?deleted=true': { schema: 'money', schemaType: 'PROTOBUF' },
} as const;

describe('the client for a schema registry', () => {
  let server: TestRegistry;
  before(async () => {
    server = await startRegistry(ANSWERS, 'alice:se:cret');
  });
  after(() => server.stop());

  const schemaFrom = (id: number, user: string, port = server.port) =>
    new SchemaRegistry(`http://${user}127.0.0.1:${port}/`, createHttpClient()).getSchemaById(id, new AbortController().signal);
  const refusal = async (answer: Promise<unknown>): Promise<string> =>
    answer.then(
      () => 'nothing was refused',
      (error: unknown) => (error as Error).message,
    );

  it('returns schemas with their references in the order of dependencies', async () => {
    expect(await schemaFrom(1, 'alice:se%3Acret@')).to.deep.equal({
      id: 1,
      schemaType: 'AVRO',
      schema: '"string"',
      references: [],
    });
    expect(await schemaFrom(2, 'alice:se%3Acret@')).to.deep.equal({
      id: 2,
      schemaType: 'PROTOBUF',
      schema: 'order',
      references: [
        {
          name: 'money.proto',
          schema: 'money',
        },
        {
          name: 'line.proto',
          schema: 'line',
        },
      ],
    });
  });

  it('loads as many references as the registry accepts, and refuses more', async () => {
    const references = Array.from({ length: 501 }, (_unused, at) => ({ name: `T${at}`, subject: 'part', version: 1 }));
    const large = await startRegistry({
      '/schemas/ids/1': { schema: 'most', references: references.slice(1) },
      '/schemas/ids/2': { schema: 'more', references },
      '/subjects/part/versions/1?deleted=true': { schema: 'part' },
    });
    try {
      expect((await schemaFrom(1, '', large.port)).references).to.have.length(500);
      expect(await refusal(schemaFrom(2, '', large.port))).to.include('has more than 500 references');
    } finally {
      await large.stop();
    }
  });

  it('reports errors without the password', async () => {
    expect(await refusal(schemaFrom(17, 'alice:se%3Acret@')))
      .to.include('has no schema 17')
      .and.not.include('cret');
    expect(await refusal(schemaFrom(1, 'alice:wrong@')))
      .to.include('rejected the user or password')
      .and.not.include('wrong');
    expect(await refusal(schemaFrom(1, '', 1))).to.include('cannot connect to the schema registry');
  });

  it('refuses subjects that would change the path of its request', async () => {
    const before = server.asked.length;
    const registry = new SchemaRegistry(`http://127.0.0.1:${server.port}`, createHttpClient());
    for (const subject of ['', '.', '..'])
      expect(await refusal(registry.listVersions(subject, new AbortController().signal))).to.include('choose another name');
    expect(server.asked.length).to.equal(before);
  });

  it('does not follow redirects', async () => {
    const before = server.asked.length;
    expect(await refusal(schemaFrom(302, 'alice:se%3Acret@'))).to.include('status 302');
    expect(server.asked.slice(before)).to.deep.equal(['/schemas/ids/302']);
  });

  /** A registry that responds with these statuses, and then with a schema. Status 0 closes the connection. */
  function busyRegistry(statuses: number[], headers = {}) {
    const pausesMs: number[] = [];
    const clock = {
      now: () => Date.parse('2026-01-31T12:00:00Z'),
      after(delayMs: number, run: () => void) {
        pausesMs.push(delayMs);
        queueMicrotask(run);
        return { cancel: () => undefined };
      },
    };
    const call = createInProcessHttpCaller(() => {
      const status = statuses.shift() ?? 200;
      if (status === 0) throw Object.assign(new Error('socket hang up'), { code: 'ECONNRESET' });
      return Promise.resolve({ status, headers, body: status === 200 ? '{"schema":"1"}' : '{"message":"busy"}' });
    });
    const registry = new SchemaRegistry('http://localhost', call, {
      retries: { clock, random: { below: (bound) => bound - 1 } },
    });
    return { pausesMs, schema: registry.getSchemaById(1, new AbortController().signal) };
  }

  it('repeats a request three times, with growing pauses, if the registry is busy', async () => {
    for (const status of [0, 408, 429, 500, 502, 503, 504]) {
      const { pausesMs, schema } = busyRegistry([status, status, status]);
      expect([(await schema).schema, pausesMs]).to.deep.equal(['1', [1000, 2000, 4000]]);
    }
    expect(await refusal(busyRegistry([429, 429, 429, 429]).schema)).to.include('status 429 (busy); try again later');
    for (const status of [400, 401, 403, 404, 409, 422, 501]) {
      const { pausesMs, schema } = busyRegistry([status]);
      expect(await refusal(schema)).to.include('the schema registry');
      expect(pausesMs).to.deep.equal([]);
    }
  });

  it('waits as long as Retry-After says, up to a minute in all', async () => {
    const statuses = (): number[] => Array.from({ length: 5 }, () => 429);
    for (const retryAfter of ['10', 'Sat, 31 Jan 2026 12:00:10 GMT']) {
      const { pausesMs, schema } = busyRegistry(statuses(), { 'retry-after': retryAfter });
      expect([(await schema).schema, pausesMs]).to.deep.equal(['1', statuses().map(() => 11_000)]);
    }

    const { pausesMs, schema } = busyRegistry(statuses(), { 'retry-after': '25' });
    expect(await refusal(schema)).to.include('status 429 (busy); try again in 25 s');
    expect(pausesMs).to.have.length(2);
  });

  describe('that has many subjects', () => {
    async function listSubjects(count: number, knowsOffset: boolean, pageSize: number) {
      const subjects = Array.from({ length: count }, (_unused, index) => `s${index}`);
      const call = createInProcessHttpCaller(({ target }) => {
        const offset = knowsOffset ? Number(/offset=(\d+)/.exec(target)?.[1] ?? 0) : 0;
        return Promise.resolve({ status: 200, headers: {}, body: JSON.stringify(subjects.slice(offset, offset + pageSize)) });
      });
      const warnings: string[] = [];
      const registry = new SchemaRegistry('http://localhost', call, { warn: (text) => warnings.push(text) });
      const listed = await registry.listSubjects({ includesDeleted: true }, new AbortController().signal);
      return { count: listed.filter(({ isDeleted }) => !isDeleted).length, warnings };
    }

    it('reads all pages', async () => {
      for (const count of [0, 999, 1000, 1001, 2500])
        expect(await listSubjects(count, true, 1000)).to.deep.equal({ count, warnings: [] });
      expect(await listSubjects(250, true, 100)).to.deep.equal({ count: 250, warnings: [] });
      expect(await listSubjects(2500, false, Infinity)).to.deep.equal({ count: 2500, warnings: [] });
    });

    it('warns if the registry gives only its first page', async () => {
      const { count, warnings } = await listSubjects(2500, false, 1000);
      expect([count, warnings.length]).to.deep.equal([1000, 1]);
      expect(warnings[0]).to.include('may have more than the 1000 subjects that it lists');
    });
  });

  it('times out if the registry does not respond, even after garbage collection', async () => {
    setFlagsFromString('--expose-gc');
    const forget = runInNewContext('gc') as () => void;
    const forgetting = setInterval(forget, 20).unref();
    const silent: HttpClient = ({ signal }) =>
      new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(signal.reason as Error)));
    const registry = new SchemaRegistry('http://localhost', silent, { timeoutMs: 200 });
    try {
      expect(await refusal(registry.getSchemaById(1, new AbortController().signal))).to.include('did not respond within 200 ms');
    } finally {
      clearInterval(forgetting);
    }
  });

  it('takes its address from the environment, and rejects invalid addresses', () => {
    const placed = (address: string) => parseStartWords([], { BLUMFELD_SCHEMA_REGISTRY: address }).control?.schemaRegistry;
    expect(placed('https://alice:secret@registry.example/base')).to.equal('https://alice:secret@registry.example/base');
    expect(placed('')).to.equal(undefined);
    expect(() => placed('ftp://alice:secret@registry'))
      .to.throw('BLUMFELD_SCHEMA_REGISTRY takes an address')
      .with.property('message')
      .that.does.not.include('secret');
  });
});
