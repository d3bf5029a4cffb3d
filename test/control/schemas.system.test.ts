/** Changes and shows subjects through the control interface, with the broker's own schema registry. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import type { SubjectDescription, SubjectList, VersionDescription } from '../../src/control/operations/schemas.ts';
import { controlOf } from '../support/control.ts';

const record = (name: string, ...fields: readonly object[]): string => JSON.stringify({ type: 'record', name, fields });
const ID = { name: 'id', type: 'long' };

describe('subjects in the control interface', () => {
  let broker: Broker;
  const { ask, refused } = controlOf(() => broker);
  const register = (subject: string, schema: string, more = {}): Promise<{ id: number; version: number }> =>
    ask('POST', `subjects/${encodeURIComponent(subject)}/versions`, { schema, ...more });

  before(async () => {
    broker = await Broker.start({ port: 0, control: true, schemaRegistry: true });
  });
  after(() => broker.stop());
  beforeEach(() => broker.reset());

  it('are listed with their versions and compatibility level', async () => {
    await register('orders-value', record('Order', ID));
    await register('orders-value', record('Order', ID, { name: 'note', type: 'string', default: '' }));
    await register('a/b value', record('Other', ID));
    await ask('PUT', 'compatibility-level?subject=orders-value', { level: 'FULL' });
    await ask('DELETE', 'subjects/orders-value?version=1');
    const names = (list: SubjectList) => list.subjects.map(({ subject }) => subject);
    expect(names(await ask('GET', 'subjects'))).to.deep.equal(['a/b value', 'orders-value']);
    expect(await ask<SubjectDescription>('GET', 'subjects/orders-value')).to.deep.equal({
      subject: 'orders-value',
      schemaType: 'AVRO',
      versions: [
        { version: 1, isDeleted: true },
        { version: 2, isDeleted: false },
      ],
      level: 'FULL',
      isDefaultLevel: false,
    });
    await ask('PUT', 'compatibility-level', { level: 'NONE' });
    await ask('PUT', 'compatibility-level?subject=orders-value', { level: null });
    const { level, isDefaultLevel } = await ask<SubjectDescription>('GET', 'subjects/orders-value');
    expect([level, isDefaultLevel]).to.deep.equal(['NONE', true]);
  });

  it('have versions with references in both directions', async () => {
    await register('money', record('Money', { name: 'cents', type: 'int' }));
    const references = [{ name: 'Money', subject: 'money', version: 1 }];
    const schema = record('Order', { name: 'total', type: 'Money' });
    for (const subject of ['orders-value', 'invoices-value']) await register(subject, schema, { references });
    const money = await ask<VersionDescription>('GET', 'subjects/money/versions/1');
    expect(money.referencedBy.toSorted((a, b) => a.subject.localeCompare(b.subject))).to.deep.equal([
      { subject: 'invoices-value', version: 1 },
      { subject: 'orders-value', version: 1 },
    ]);
    const order = await ask<VersionDescription>('GET', 'subjects/orders-value/versions/1');
    expect(order.references).to.deep.equal(references);
    expect(await refused('DELETE', 'subjects/money')).to.match(/^400 the schema registry refuses this: .*references exist/);
  });

  it('are compared with a schema before it is registered', async () => {
    const check = (subject: string, schema: string): Promise<{ isCompatible: boolean; messages: string[] }> =>
      ask('POST', `subjects/${subject}/check`, { schema });
    await register('orders-value', record('Order', ID));
    const incompatible = record('Order', ID, { name: 'total', type: 'int' });
    const { isCompatible, messages } = await check('orders-value', incompatible);
    expect(isCompatible).to.equal(false);
    expect(messages[0]).to.include('READER_FIELD_MISSING_DEFAULT_VALUE');
    expect((await check('orders-value', '{"type":"nothing"}')).isCompatible).to.equal(false);
    expect(await check('new', incompatible)).to.deep.equal({ isCompatible: true, messages: [] });
    expect(await refused('POST', 'subjects/orders-value/versions', { schema: incompatible })).to.match(/^409 .*incompatible/);
  });

  it('can be deleted, also permanently', async () => {
    const list = (): Promise<SubjectList> => ask('GET', 'subjects?deleted=true');
    for (const subject of ['orders-value', 'invoices-value']) await register(subject, record('Order', ID));
    await ask('DELETE', 'subjects/orders-value');
    expect((await list()).subjects).to.deep.equal([
      { subject: 'invoices-value', isDeleted: false },
      { subject: 'orders-value', isDeleted: true },
    ]);
    for (const subject of ['orders-value', 'invoices-value']) await ask('DELETE', `subjects/${subject}?permanent=true`);
    expect((await list()).subjects).to.deep.equal([]);
    expect(await refused('DELETE', 'subjects/orders-value?permanent=true')).to.match(/^404 .*has no subject orders-value/);
  });

  it('need a registry', async () => {
    await using other = await Broker.start({ port: 0, control: true });
    const { ask: askOther, refused: refusedBy } = controlOf(() => other);
    expect(await askOther('GET', 'schemas')).to.deep.equal({ registry: null });
    expect(await askOther('GET', 'subjects')).to.deep.equal({ registry: null, level: null, subjects: [] });
    expect(await refusedBy('GET', 'subjects/orders-value')).to.match(
      /^404 there is no schema registry; start the broker with --schema-registry/,
    );
  });
});
