/** Large schemas are processed in a worker thread, so that other clients of the broker notice nothing. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { SCHEMA_FORMATS } from '../../src/registry/formats/formats.ts';
import { SchemaParser } from '../../src/registry/schemas/parsing.ts';
import type { SchemaOutcome, SchemaSource, SchemaWork } from '../../src/registry/schemas/schema-work.ts';
import { SCHEMA_WORK_MESSAGE_KIND, serveSchemaWork } from '../../src/registry/schemas/thread.ts';
import { createInlineThreads } from '../../src/world/inline-threads.ts';
import { VirtualClock } from '../../src/world/virtual-clock.ts';
import { WorkThread } from '../../src/world/work-thread.ts';
import { GatedThreads } from '../support/gated-threads.ts';
import { address, PlainClient } from '../support/plain-client.ts';

/** A schema of about 200 kB, which takes some tenths of a second. */
function schemaWith(...names: readonly string[]): string {
  const usual = Array.from({ length: 3000 }, (_unused, index) => `field${index}`);
  const fields = [...usual, ...names].map((name) => ({ name, type: ['null', 'string'], default: null }));
  return JSON.stringify({ type: 'record', name: 'Large', fields });
}

describe('large schemas', () => {
  let broker: Broker;
  // A thread that another test has started would shorten the work with which the waits are compared.
  beforeEach(async () => {
    broker = await Broker.start({ port: 0, schemaRegistry: true });
  });
  afterEach(() => broker.stop());

  const post = async (path: string, schema: string): Promise<unknown> => {
    const response = await fetch(`${broker.schemaRegistryUrl}${path}`, { method: 'POST', body: JSON.stringify({ schema }) });
    return response.json();
  };

  /** Returns the longest time that a request to the broker took until `work` is done, as a share of the time of `work`. */
  async function longestWaitDuring(work: () => Promise<void>): Promise<number> {
    const client = new PlainClient(address(broker.bootstrapServers));
    await client.call('metadata', { topics: [] }, 12, 'test');
    const start = performance.now();
    let isDone = false;
    const working = work().finally(() => (isDone = true));
    let longest = 0;
    let last = start;
    while (!isDone) {
      await client.call('metadata', { topics: [] }, 12, 'test');
      const now = performance.now();
      longest = Math.max(longest, now - last);
      last = now;
    }
    client.close();
    await working;
    return longest / (last - start);
  }

  it('are registered, looked up and compared while the broker serves other clients', async () => {
    await post('/subjects/small/versions', '"string"');
    const share = await longestWaitDuring(async () => {
      expect(await post('/subjects/large/versions', schemaWith())).to.include({ id: 2, version: 1 });
      expect(await post('/subjects/large', `${schemaWith()} `)).to.include({ id: 2, version: 1 });
      expect(await post('/compatibility/subjects/large/versions', schemaWith('added'))).to.include({ is_compatible: true });
    });
    expect(share).to.be.below(0.15);
  });

  it('are refused with the same message as small ones', async () => {
    for (const length of [1, 30_000])
      expect(await post('/subjects/wrong/versions', JSON.stringify({ type: 'unknown', doc: 'x'.repeat(length) }))).to.deep.equal({
        error_code: 42201,
        message: 'Invalid schema of type AVRO, details: Type not supported: unknown',
      });
  });

  it('include short ones whose comparison is long, with the same result as on the event loop', async () => {
    const recursive = (branches: number, limit: string): SchemaSource => {
      const oneOf = Array.from({ length: branches }, (_unused, index) => ({
        items: { $ref: '#' },
        type: 'array',
        [limit]: index,
      }));
      const text = JSON.stringify({ oneOf });
      return { type: 'JSON', text, referencedSchemas: new Map(), options: {}, length: text.length, key: text };
    };
    const threads = new GatedThreads();
    const here = new SchemaParser({ formats: SCHEMA_FORMATS, clock: new VirtualClock() });
    const parser = new SchemaParser({ formats: SCHEMA_FORMATS, clock: new VirtualClock(), threads });
    const as = { reader: 'new', writer: 'old', policy: 'STRICT' } as const;
    const posted = [];
    for (const branches of [3, 60]) {
      const reader = recursive(branches, 'maxItems');
      const writer = recursive(branches, 'minItems');
      const expected = await here.findIncompatibilities(reader, writer, as);
      expect(expected).to.not.deep.equal([]);
      expect(await parser.findIncompatibilities(reader, writer, as)).to.deep.equal(expected);
      posted.push(threads.posted);
    }
    parser.close();
    expect(posted).to.deep.equal([0, 1]);
  });

  it('do not end the thread by an error, so that those of other clients are still processed', async () => {
    const clock = new VirtualClock();
    const thread = new WorkThread<SchemaWork, SchemaOutcome>(
      SCHEMA_WORK_MESSAGE_KIND,
      createInlineThreads(clock, serveSchemaWork),
      clock,
    );
    const outcome = await thread.run({ kind: 'text' } as SchemaWork);
    expect(outcome).to.have.property('failure').that.is.an.instanceOf(TypeError);
    thread.end();
  });
});
