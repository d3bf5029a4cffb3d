/** Which places the flags reach, in data without a registry. */
import { expect } from 'chai';
import { Unmaskable, UnsafeCopy } from '../../src/copy/masking/errors.ts';
import { parseMaskedFields } from '../../src/copy/masking/masked-field.ts';
import { withinCpuTime } from '../support/cpu-time.ts';
import { createCopier, type Flags, PARTITION } from './copier.ts';

const ADDRESS = 'ann.smith@example.org';
const json = (value: unknown) => JSON.stringify(value);

/** Returns the copy as texts, in which `#` stands for a pseudonym. */
async function copy(flags: Flags, record: { key?: string; value?: string | null; headers?: Record<string, string | null> }) {
  const { key, value, headers, partition } = await (await createCopier(flags))(record);
  const toText = (bytes: Buffer | null) => bytes?.toString().replaceAll(/\d{16}/g, '#') ?? null;
  return {
    key: toText(key),
    value: toText(value),
    partition,
    headers: Object.fromEntries(headers.map(([name, bytes]) => [String(name), toText(bytes)])),
  };
}

describe('the flags of a masked copy', () => {
  const change = { before: { phone: '1' }, after: { phone: '22' } };
  const CASES: [title: string, flags: Flags, source: unknown, expected: string][] = [
    [
      'give a constant of the JSON type',
      { mask: ['value.x'] },
      [{ x: 'a' }, { x: 9.99 }, { x: true }, { x: [1] }, { x: { a: 1 } }, { x: null }, {}],
      '[{"x":""},{"x":0},{"x":false},{"x":[]},{"x":{}},{"x":null},{}]',
    ],
    [
      'reach each field of the same name',
      { mask: ['value.after.phone'] },
      change,
      '{"before":{"phone":""},"after":{"phone":""}}',
    ],
    [
      'leave a place to the flag that names it',
      { mask: ['value.after.phone'], pseudonym: ['value.before.phone'] },
      change,
      '{"before":{"phone":"#"},"after":{"phone":""}}',
    ],
    [
      'hide by name within an exception',
      { mask: ['value.after.phone'], 'mask-all-except': ['value.before'] },
      change,
      '{"before":{"phone":""},"after":{"phone":""}}',
    ],
    [
      'give no pseudonym by name within a mask',
      { mask: ['value.before'], pseudonym: ['value.after.phone'] },
      change,
      '{"before":{},"after":{"phone":"#"}}',
    ],
    [
      'keep the name of a member that both flags have',
      { mask: ['value.a'], 'mask-all-except': ['value.a'] },
      { a: 1, b: 2 },
      '{"a":0}',
    ],
    ['ignore case and underscores', { mask: ['value.user_id'] }, { userId: 1 }, '{"userId":0}'],
    [
      'take a dot for a part of a name',
      { mask: ['value.a.user.id'] },
      { a: { 'user.id': 1 }, b: { 'user.id': 2 } },
      '{"a":{"user.id":0},"b":{"user.id":0}}',
    ],
    [
      'except no member that only begins like their field',
      { 'mask-all-except': ['value.ann'] },
      { ann: 1, 'ann.smith': 2 },
      '{"ann":1}',
    ],
    [
      'reach into JSON in a text',
      { mask: ['value.after.phone'] },
      { before: '{"phone": 1}', after: '{"phone": 2}', other: '{"a": 1}' },
      json({ before: '{"phone":0}', after: '{"phone":0}', other: '{"a": 1}' }),
    ],
    [
      'except a field of JSON in a text',
      { 'mask-all-except': ['value.after.id'] },
      { after: '{"id":1,"phone":2}' },
      json({ after: '{"id":1}' }),
    ],
    [
      'give the names in an object pseudonyms, too',
      { pseudonym: ['value.scores'] },
      { scores: { ann: 3 } },
      '{"scores":{"#":#}}',
    ],
    ['hide the size of a list of which nothing is named', { 'mask-all-except': ['key'] }, [{ a: 1 }, { a: 2 }], '[]'],
    [
      'touch no other field that has a short hidden word',
      { mask: ['value.surname'] },
      { surname: 'Green', colour: 'green' },
      '{"surname":"","colour":"green"}',
    ],
  ];
  for (const [title, flags, source, expected] of CASES) {
    it(title, async () => expect((await copy(flags, { value: json(source) })).value).to.equal(expected));
  }

  it('do not tell by its spaces whether a value was equal to its constant', async () => {
    expect((await copy({ mask: ['value.x'] }, { value: '{"x": ""}' })).value).to.equal('{"x":""}');
    expect((await copy({ mask: ['value.x'] }, { value: '{"y": ""}' })).value).to.equal('{"y": ""}');
  });

  it('reach keys and headers by name, and hide whether a header is null', async () => {
    const headers = { phone: null, meta: '{"phone":"1"}', other: '1' };
    expect(await copy({ mask: ['value.phone'] }, { key: '{"phone":"1"}', value: null, headers })).to.deep.equal({
      key: '{"phone":"#"}',
      value: null,
      partition: undefined,
      headers: { phone: '', meta: '{"phone":""}', other: '1' },
    });
  });

  it('leave out a record whose JSON in a text is cut off', async () => {
    const error = await copy({ mask: ['value.after.phone'] }, { value: json({ after: '{"phone":"0171' }) }).catch(
      (cause: unknown) => cause,
    );
    expect(error).to.be.instanceOf(Unmaskable).with.property('message').that.includes('add --mask value.after');
  });

  it('list no key of a map that a schema declares', async () => {
    const schema = {
      type: 'struct',
      fields: [{ field: 'roles', type: 'map', keys: { type: 'string' }, values: { type: 'string' } }],
    };
    const copyRecord = await createCopier({ 'mask-all-except': ['value.payload.roles.admin'] });
    const { leftOutPaths } = await copyRecord({ value: json({ schema, payload: { roles: { [ADDRESS]: 'x' }, further: 1 } }) });
    expect(leftOutPaths).to.deep.equal(['value.payload.further']);
  });

  it('refuse a mask and a pseudonym for one field', () => {
    expect(() => parseMaskedFields({ mask: ['value.userId'], pseudonym: ['value.user_id'] })).to.throw(
      'Both --mask and --pseudonym name value.user_id',
    );
  });
});

describe('a hidden key', () => {
  const value = json({ id: 7, age: 41 });
  for (const [key, flags, expected] of [
    ['7', {}, '7'],
    ['{"id": 7}', {}, '{"id": 7}'],
    ['t-1', {}, 't-1'],
    ['41', {}, '#'],
    ['order-7', {}, '#'],
    ['{"id":7,"age":41}', {}, '{"#":#,"#":#}'],
    ['{"ann":7}', {}, '{"#":#}'],
    ['7', { mask: ['key'] }, '#'],
  ] as [string, Flags, string][]) {
    it(`stays only if it equals an excepted field: ${key} ${json(flags)}`, async () => {
      const copied = await copy(
        { 'mask-all-except': ['value.id', 'header.trace'], ...flags },
        { key, value, headers: { trace: 't-1' } },
      );
      expect([copied.key, copied.partition]).to.deep.equal([expected, expected === key ? PARTITION : undefined]);
    });
  }
});

describe('a hidden value that is still in its record', () => {
  const findStop = (...args: Parameters<typeof copy>) =>
    copy(...args).then(
      () => undefined,
      (error: unknown) => (error instanceof UnsafeCopy ? error.message : String(error)),
    );

  for (const [record, advice] of [
    [{ key: `user:${ADDRESS.toUpperCase()}` }, 'key; add --mask key'],
    [{ headers: { from: ADDRESS } }, 'header.from; add --mask header.from'],
    [{ headers: { [`seen-${ADDRESS}`]: '1' } }, 'the name of a header; use --mask-all-except, which leaves such headers out'],
    [{ value: json({ email: ADDRESS, notes: [`Ask ${ADDRESS}.`] }) }, 'value.notes; add --mask value.notes'],
    [{ value: json({ email: ADDRESS, seen: { [ADDRESS]: ADDRESS } }) }, 'value.seen; add --mask value.seen'],
  ] as const) {
    it(`stops the copy, and names the flag: ${advice}`, async () => {
      expect(await findStop({ mask: ['value.email'] }, { value: json({ email: ADDRESS }), ...record })).to.equal(
        `the hidden value.email is still readable in ${advice}`,
      );
    });
  }

  it('stops it from ten characters on, also for a pseudonym', async () => {
    const findStopOf = (name: string) => findStop({ pseudonym: ['value.name'] }, { key: `eu-${name}-1:`, value: json({ name }) });
    expect(await Promise.all(['West', 'Annabelle', 'Wellington'].map(findStopOf))).to.deep.equal([
      undefined,
      undefined,
      'the hidden value.name is still readable in key; add --pseudonym key',
    ]);
  });

  it(
    'is searched in linear time',
    withinCpuTime(3000, async () => {
      const users = Array.from({ length: 20_000 }, (_, index) => ({
        email: `customer-number-${index}@example.org`,
        note: `customer-number-${index} has called`,
      }));
      expect(await findStop({ mask: ['value.email'] }, { value: json(users) })).to.equal(undefined);
    }),
  );
});

describe('a masked envelope of Kafka Connect', () => {
  const name = { field: 'name', type: 'string', default: 'Ann', doc: 'such as Ann', parameters: { example: 'Ann', length: '9' } };
  const fields = [
    { field: 'id', type: 'int32', default: 5 },
    name,
    { field: 'city', type: 'string', optional: true, default: 'Bonn' },
  ];
  const value = json({
    schema: { type: 'struct', name: 'shop.Order', optional: true, fields },
    payload: { id: 7, name: 'Bob', city: 'Ulm' },
  });
  const copyEnvelope = async (flags: Flags, source = value): Promise<unknown> =>
    JSON.parse((await copy(flags, { value: source })).value ?? '');

  it('keeps of its schema what a sink needs, and gives each default the mask of its field', async () => {
    const maskedFields = [
      fields[0],
      { field: 'name', type: 'string', default: '', parameters: { length: '9' } },
      { field: 'city', type: 'string', optional: true },
    ];
    expect(await copyEnvelope({ 'mask-all-except': ['value.payload.id'] })).to.deep.equal({
      schema: { type: 'struct', name: 'shop.Order', optional: true, fields: maskedFields },
      payload: { id: 7, name: '', city: null },
    });
  });

  it('has no mask in the names of its schema', async () => {
    expect(await copyEnvelope({ mask: ['value.payload.name'] })).to.deep.equal(
      JSON.parse(value.replace('"Bob"', '""').replace('"default":"Ann"', '"default":""')),
    );
  });

  it('does not become a tombstone, whether its payload fits the schema or not', async () => {
    const copies = await Promise.all(
      [value, value.replace('"Bob"', '{"a":1}')].map((source) => copyEnvelope({ mask: ['value'] }, source)),
    );
    expect(copies[0])
      .to.deep.equal(copies[1])
      .and.deep.include({ payload: { id: 0, name: '', city: null } });
  });

  it('is plain JSON if its schema is none', async () => {
    const source = json({ schema: { type: 'patient', name: 'Ann' }, payload: { id: 7 } });
    expect(await copyEnvelope({ 'mask-all-except': ['value.payload.id'] }, source)).to.deep.equal({ payload: { id: 7 } });
  });
});
