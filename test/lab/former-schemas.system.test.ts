/** Schema ids that serializers have cached, through resets and restores. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { client } from '../support/kafkajs.ts';

interface Schema {
  readonly id: number;
  readonly guid: string;
  readonly schema: string;
  readonly references?: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
}

const recordOf = (name: string, field: string, type = 'string'): string =>
  JSON.stringify({ type: 'record', name, fields: [{ name: field, type }] });

/** A record with one string, in the wire format. */
function encoded(id: number, text: string): Buffer {
  const head = Buffer.of(0, 0, 0, 0, 0, 2 * text.length);
  head.writeInt32BE(id, 1);
  return Buffer.concat([head, Buffer.from(text)]);
}

const configs = { 'confluent.value.schema.validation': 'true' };
const options = { schemaRegistry: 0, topics: { orders: { partitions: 1, configs } } };
const STARTS: Readonly<Record<string, () => Promise<Broker | Cluster>>> = {
  'a broker': () => Broker.start({ port: 0, ...options }),
  'a cluster': () => Cluster.start({ brokers: 3, ...options }),
};

for (const [name, start] of Object.entries(STARTS))
  for (const how of ['reset', 'restore'] as const)
    describe(`schema ids after a ${how} of ${name}`, function () {
      this.timeout(60_000);
      let whole: Broker | Cluster;
      before(async () => {
        whole = await start();
        await whole.snapshot('empty');
      });
      const replace = (): Promise<void> => (how === 'reset' ? whole.reset() : whole.restore('empty'));
      beforeEach(replace);
      after(() => whole.stop());

      const call = async <T = Schema>(path: string, method = 'GET', body?: object): Promise<T> => {
        const request = { method, headers: { 'content-type': 'application/json' }, body: body ? JSON.stringify(body) : null };
        return (await (await fetch(`${whole.schemaRegistryUrl}${path}`, request)).json()) as T;
      };
      const register = (subject: string, schema: string, references: Schema['references'] = []): Promise<Schema> =>
        call(`/subjects/${subject}/versions`, 'POST', { schema, references });
      const send = async (value: Buffer): Promise<void> => {
        const producer = client(...whole.bootstrapServers.split(',')).producer();
        await producer.connect();
        try {
          await producer.send({ topic: 'orders', messages: [{ value }] });
        } finally {
          await producer.disconnect();
        }
      };

      it('resolve by id, subject and GUID, although the subjects are gone', async () => {
        const schema = recordOf('Order', 'id');
        const { id, guid } = await register('orders-value', schema);
        const other = await register(':.shop:carts-value', recordOf('Cart', 'id'));
        await replace();
        await replace();
        for (const path of [`ids/${id}`, `ids/${id}?subject=orders-value`, `ids/${id}?subject=other`, `guids/${guid}`])
          expect(await call(`/schemas/${path}`), path).to.include({ schema, guid });
        for (const path of [`ids/${other.id}?subject=carts-value`, `ids/${other.id}?subject=:.shop:`, `guids/${other.guid}`])
          expect(await call(`/schemas/${path}`), path).to.include({ guid: other.guid });
        for (const path of ['/subjects?deleted=true', '/schemas', `/schemas/ids/${id}/versions`])
          expect(await call(path), path).to.deep.equal([]);
        expect(await call('/subjects/orders-value/versions/1?deleted=true')).to.include({ error_code: 40401 });
      });

      it('belong to no other schema, and return with their own', async () => {
        const first = await register('orders-value', recordOf('Order', 'first'));
        const deleted = await register('gone', recordOf('Gone', 'id'));
        for (const query of ['', '?permanent=true']) await call(`/subjects/gone${query}`, 'DELETE');
        await replace();
        const incompatible = await register('orders-value', recordOf('Order', 'second'));
        expect(incompatible).to.include({ id: deleted.id + 1, version: 1 });
        expect(await call(`/schemas/ids/${deleted.id}`)).to.include({ error_code: 40403 });
        await replace();
        expect(await register('orders-value', recordOf('Order', 'first'))).to.include({ id: first.id, version: 1 });
      });

      it('keep their references, even if these subjects have other schemas now', async () => {
        const registerWith = async (field: string): Promise<number> => {
          await register('customer', recordOf('Customer', field));
          const references = [{ name: 'Customer', subject: 'customer', version: 1 }];
          return (await register('orders-value', recordOf('Order', 'by', 'Customer'), references)).id;
        };
        const id = await registerWith('name');
        await replace();
        expect(await registerWith('email')).not.to.equal(id);
        const [reference] = (await call(`/schemas/ids/${id}`)).references ?? [];
        const target = await call(`/subjects/${reference?.subject}/versions/${reference?.version}`);
        expect(target.schema).to.equal(recordOf('Customer', 'name'));
        await send(encoded(id, 'Ann'));
        const [message] = await whole.messages('orders', { decoded: true });
        expect(message?.decoded).to.deep.equal({ value: { by: { name: 'Ann' } } });
        await replace();
        expect(await registerWith('name')).to.equal(id);
      });

      it('are valid only in the topics in which they were valid', async () => {
        const own = await register('orders-value', recordOf('Order', 'own'));
        const foreign = await register('payments-value', recordOf('Payment', 'id'));
        await replace();
        await send(encoded(own.id, 'one'));
        expect(await send(encoded(foreign.id, 'two')).catch((error: unknown) => error)).to.include({ type: 'INVALID_RECORD' });
        expect(await whole.messages('orders')).to.have.length(1);
      });

      it('store a schema of many subjects once, and stay valid in each of them', async () => {
        const schema = recordOf('Order', 'shared_field');
        const { id } = await register('first-value', schema);
        await register('orders-value', recordOf('Order', 'shared_field', 'bytes'));
        const subjects = [...Array.from({ length: 10 }, (_, index) => `:.shop:test-${index}-value`), 'orders-value'];
        const ids: number[] = [];
        for (const subject of subjects) ids.push((await register(subject, schema)).id);
        const lookUp = () => Promise.all(subjects.map((subject, index) => call(`/schemas/ids/${ids[index]}?subject=${subject}`)));
        const withoutTimes = (schemas: readonly Schema[]) => schemas.map((found) => ({ ...found, ts: 0 }));
        const schemasBefore = withoutTimes(await lookUp());

        for (let round = 0; round < 2; round++) {
          await replace();
          const copies = (await whole.messages('_schemas')).filter(({ value }) => value?.includes('shared_field'));
          // Two ids in the default context, and one in the other.
          expect(copies).to.have.length(3);
          expect(withoutTimes(await lookUp())).to.deep.equal(schemasBefore);
          await send(encoded(id, 'one'));
        }
      });

      it('stay valid in the subjects that a snapshot lacks', async () => {
        const schema = recordOf('Order', 'partly');
        const { id } = await register('seeded-value', schema);
        await whole.snapshot('partly');
        for (const subject of ['later-value', 'orders-value']) await register(subject, schema);
        await whole.restore('partly');
        expect(await call('/subjects')).to.deep.equal(['seeded-value']);
        await send(encoded(id, 'one'));
        expect(await whole.messages('orders')).to.have.length(1);
      });

      it('are not assigned twice to clients that register at the same time', async () => {
        const ids: number[] = [];
        let isOver = false;
        const registering = (async () => {
          while (!isOver) ids.push((await register(`busy-${ids.length}`, recordOf('Busy', `f${ids.length}`))).id);
        })();
        for (let round = 0; round < 5; round++) await replace();
        isOver = true;
        await registering;
        for (const [index, id] of ids.entries())
          expect(await call(`/schemas/ids/${id}`)).to.include({ schema: recordOf('Busy', `f${index}`) });
      });

      it('of a snapshot keep their subjects, and later ids stay valid', async () => {
        const seeded = await register('orders-value', recordOf('Order', 'seeded'));
        await whole.snapshot('seeded');
        const later = await register('later', recordOf('Later', 'id'));
        await replace();
        await whole.restore('seeded');
        expect(await call('/subjects')).to.deep.equal(['orders-value']);
        expect(await call('/subjects/orders-value/versions/latest')).to.include({ id: seeded.id });
        expect(await call(`/schemas/ids/${later.id}`)).to.include({ guid: later.guid });
        expect((await register('new', recordOf('New', 'id'))).id).to.equal(later.id + 1);
      });
    });
