/** Records for which one rule of the masks decides alone, so that no second rule can hide a broken one. */
import { gzipSync } from 'node:zlib';
import { expect } from 'chai';
import { parseMaskedFields } from '../../src/copy/masking/masked-field.ts';
import { Place } from '../../src/copy/masking/places.ts';
import { Pseudonyms } from '../../src/copy/masking/pseudonyms.ts';
import { createCopier, type Encoding, type Flags, SCHEMA_ID, withSchema } from './copier.ts';

const ADDRESS = 'ann.smith@example.org';
const json = (value: unknown) => JSON.stringify(value);
const except = (...paths: string[]): Flags => ({ 'mask-all-except': paths });
const mask = (...paths: string[]): Flags => ({ mask: paths });
const pseudonym = (...paths: string[]): Flags => ({ pseudonym: paths });

/** `#` stands for a pseudonym. */
const toText = (bytes: Buffer | null | undefined) => bytes?.toString().replaceAll(/\d{16}/g, '#') ?? null;

async function copyValue(flags: Flags, source: string, encoding: Encoding = {}) {
  const prefix = encoding.schema ? SCHEMA_ID : Buffer.alloc(0);
  const copyRecord = await createCopier(flags, { value: encoding });
  const copy = await copyRecord({ value: Buffer.concat([prefix, Buffer.from(source)]) });
  return { ...copy, text: toText(copy.value?.subarray(prefix.length)) };
}

const field = (name: string, type: string, more = {}) => ({ field: name, type, ...more });
const struct = (...fields: object[]) => ({ type: 'struct', fields });
const objectOf = (properties: object, more = {}) => ({ type: 'object', properties, ...more });
const LONG: Encoding = { format: { name: 'long', wrappers: [] } };
const STRING = { type: 'string' };
const IMPOSSIBLE = { type: 'string', minLength: 2, maxLength: 1 };

describe('a single rule of the masks', () => {
  for (const path of ['payload.a', 'value..a', 'value.', 'header'])
    it(`refuses the path ${path}`, () => {
      expect(() => parseMaskedFields(mask(path))).to.throw(`--mask ${path} names no field`);
    });

  const PLAIN: [title: string, flags: Flags, source: string, expected: string][] = [
    ['reads a hidden value as JSON', mask('value'), '12', '0'],
    ['prints a repeated member once, since a flag has seen only the last', mask('value.x'), '{"a": 1, "a": 2}', '{"a":2}'],
    ['keeps a repeated member that no flag can reach', except('value'), '{"a": 1, "a": 2}', '{"a": 1, "a": 2}'],
    ['prints a repeated member once within a pseudonym', pseudonym('value'), '{"a": 1, "a": 2}', '{"#":#}'],
    [
      'keeps the bytes of JSON in a text in which nothing is hidden',
      except('value'),
      json({ a: '{"b": 1}' }),
      json({ a: '{"b": 1}' }),
    ],
    ['masks JSON in a text', mask('value.a.b'), json({ a: '{"b": 1}' }), json({ a: '{"b":0}' })],
    ['gives JSON in a text one pseudonym', pseudonym('value.a'), json({ a: '{"b":1}' }), '{"a":"#"}'],
    ['hides JSON in a text as a whole', mask('value.a', 'value.b'), json({ a: '{"b":1}' }), '{"a":""}'],
    ['hides broken JSON that it need not read', except('value.a.b'), json({ a: '{"b":' }), '{"a":""}'],
    ['keeps broken JSON that only a name reaches', mask('value.b'), json({ a: '{"c":' }), json({ a: '{"c":' })],
    ['hides the size of a list beside a name', { ...except('key'), ...pseudonym('key.id') }, '[{"a":1},{"a":2}]', '[]'],
    ['shows a pseudonym that only a name reaches', { ...except('key'), ...pseudonym('key.id') }, '[{"id":1}]', '[{"id":#}]'],
  ];
  for (const [title, flags, source, expected] of PLAIN)
    it(title, async () => expect((await copyValue(flags, source)).text).to.equal(expected));

  for (const source of ['plain text', '"a text"', '{"x":'])
    it(`leaves out ${source}, in which a mask finds no fields`, async () => {
      expect(await copyValue(mask('value.x'), source).catch(String)).to.include('the value has no fields, because');
    });

  it('names the format with which a value has no fields', async () => {
    const refusal = await copyValue(mask('value.x'), '12345678', LONG).catch(String);
    expect(refusal).to.include('the value has no fields with the format');
  });

  it('copies data that does not fit its format only if no flag can apply to it', async () => {
    const copyShort = (flags: Flags) => copyValue(flags, 'short', LONG).then(({ text }) => text, String);
    expect(await copyShort(except('value'))).to.equal('short');
    for (const flags of [mask('value'), mask('key.id')]) expect(await copyShort(flags)).to.match(/^\w+: the value /);
  });

  const HEADERS: [title: string, flags: Flags, source: string | null, expected: string | null][] = [
    ['reads no hidden header as JSON', mask('header.h'), '12', ''],
    ['gives a header with JSON one pseudonym', pseudonym('header.h'), '{"a":1}', '#'],
    ['keeps a header of plain text, in which a mask finds no field', mask('header.h.a'), 'text', 'text'],
    ['reaches a field of a header by its name', mask('value.a'), '{"a":1}', '{"a":0}'],
    ['reaches an excepted field of a header', except('header.h.a'), '{"a":1,"b":2}', '{"a":1}'],
    ['keeps a header without a value', mask('value.a'), null, null],
    [
      'takes no header for an envelope',
      mask('value.type'),
      json({ schema: STRING, payload: 'a' }),
      json({ schema: { type: '' }, payload: 'a' }),
    ],
  ];
  for (const [title, flags, source, expected] of HEADERS)
    it(title, async () => {
      const { headers } = await (await createCopier(flags))({ headers: { h: source } });
      expect(toText(headers[0]?.[1])).to.equal(expected);
    });

  it('lists what is left out only where no flag hides it, and where the names are no data', async () => {
    const listLeftOut = async (flags: Flags, value: unknown, encoding?: Encoding) =>
      (await copyValue(flags, json(value), encoding)).leftOutPaths;
    const schema = withSchema('JSON', objectOf({ a: { type: 'object' } }));

    expect(await listLeftOut(except('key'), { a: 1 })).to.deep.equal(['value.a']);
    expect(await listLeftOut({ ...mask('value.a'), ...except('value.a.b') }, { a: { b: 1, c: 2 } })).to.deep.equal([]);
    expect(await listLeftOut({ ...except('key'), ...pseudonym('value.id') }, { a: { alice: 1 } }, schema)).to.deep.equal([]);
  });

  it('counts only the places that a flag names as found', async () => {
    expect((await copyValue(mask('value.a'), '{"a":1,"b":2}')).namedPaths).to.deep.equal(['value.a']);
  });

  const LEAKS: [title: string, flags: Flags, source: unknown, message: string | undefined][] = [
    ['a name that has a pseudonym', pseudonym('value.a'), { a: { alice: ADDRESS }, b: ADDRESS }, 'value.a.* is still'],
    [
      'a member that is left out',
      { ...mask('value.a'), ...except('value.a.b', 'value.b') },
      { a: { b: 1, c: ADDRESS }, b: ADDRESS },
      'value.a is',
    ],
    ['a list', mask('value.a'), { a: [null, [ADDRESS]], b: `<${ADDRESS}>` }, 'value.a is'],
    ['an object', mask('value.a'), { a: { c: ADDRESS }, b: ADDRESS.toUpperCase() }, 'value.a is'],
    ['a field that no flag names', except('value.b'), { a: ADDRESS, b: ADDRESS }, undefined],
    ['an exception within a mask', { ...mask('value.a'), ...except('value.a.b') }, { a: { b: ADDRESS } }, undefined],
  ];
  for (const [title, flags, source, message] of LEAKS)
    it(`${message ? 'stops at' : 'accepts'} a readable value that is also in ${title}`, async () => {
      const result = await copyValue(flags, json(source)).then(({ text }) => text, String);
      expect(result).to.include(message ?? ADDRESS);
    });

  describe('in an envelope of Kafka Connect', () => {
    const copyPayload = async (flags: Flags, schema: object, payload: unknown) =>
      (JSON.parse((await copyValue(flags, json({ schema, payload }))).text ?? '') as { payload: unknown }).payload;
    const MAP = struct(field('m', 'map', { keys: { type: 'int32' }, values: STRING }));

    it('prints a hidden envelope again, even if nothing in it changes', async () => {
      const source = '{"schema": {"type": "string"}, "payload": null}';
      expect((await copyValue(mask('value'), source)).text).to.equal('{"schema":{"type":"string"},"payload":null}');
      expect((await copyValue(except('value'), source)).text).to.equal(source);
    });

    it('finds the schema for an exception, but not for a mask, which does not hide it', async () => {
      const source = json({ schema: STRING, payload: 'a' });
      expect((await copyValue(except('value.schema'), source)).namedPaths).to.deep.equal(['value.schema']);
      expect((await copyValue(mask('value.schema'), source)).namedPaths).to.deep.equal([]);
    });

    it('names the entries of a map whose keys are numbers', async () => {
      const pairs = [
        [1, 'a'],
        [2, 'b'],
      ];
      expect(await copyPayload(except('value.payload.m.2'), MAP, { m: pairs })).to.deep.equal({ m: [[2, 'b']] });
      expect(await copyPayload(except('value.payload.m.2'), MAP, { m: [1] }).catch(String)).to.include('is no map');
    });

    it('reaches JSON in bytes, and writes it as bytes again', async () => {
      const toBase64 = (text: string) => Buffer.from(text).toString('base64');
      const payload = await copyPayload(mask('value.payload.b.x'), struct(field('b', 'bytes')), { b: toBase64('{"x":1}') });
      expect(payload).to.deep.equal({ b: toBase64('{"x":0}') });
    });
  });

  const WITH_SCHEMA: [title: string, flags: Flags, schema: object, source: unknown, expected: string][] = [
    [
      'takes no data with a schema for an envelope',
      except('value.payload'),
      objectOf({ schema: objectOf({ type: STRING }), payload: STRING }),
      { schema: STRING, payload: 'a' },
      '{"schema":{},"payload":"a"}',
    ],
    ['adds no object that only leads to an exception', except('value.a.b'), objectOf({ a: objectOf({ b: STRING }) }), {}, '{}'],
    [
      'keeps the size of a list that leads to an exception',
      except('value.a.b'),
      objectOf({ a: { type: 'array', items: objectOf({ b: STRING }) } }),
      { a: [{}, {}] },
      '{"a":[{},{}]}',
    ],
    [
      'gives a hidden field its constant, also if the record lacks it',
      mask('value.a', 'value.a.b'),
      objectOf({ a: { type: 'array', items: STRING } }),
      {},
      '{"a":[]}',
    ],
    [
      'joins the items of a set that differed only in what is hidden',
      mask('value.a'),
      { type: 'array', uniqueItems: true, items: objectOf({ a: STRING }) },
      [{ a: '1' }, { a: '2' }],
      '[{"a":""}]',
    ],
    [
      'takes the schema of a member from its name',
      mask('value.n1'),
      { type: 'object', patternProperties: { '^n': { type: 'integer', minimum: 5 } } },
      { n1: 7 },
      '{"n1":5}',
    ],
    [
      'keeps the only value of a type within a pseudonym',
      pseudonym('value.a'),
      objectOf({ a: objectOf({ kind: { const: 'k' }, id: STRING }) }),
      { a: { kind: 'k', id: '1' } },
      '{"a":{"kind":"k","id":"#"}}',
    ],
    [
      'takes the choice that has a constant',
      mask('value.a'),
      { anyOf: [objectOf({ a: IMPOSSIBLE }, { required: ['a'] }), objectOf({ a: STRING })] },
      { a: 'x' },
      '{"a":""}',
    ],
  ];
  for (const [title, flags, schema, source, expected] of WITH_SCHEMA)
    it(title, async () => expect((await copyValue(flags, json(source), withSchema('JSON', schema))).text).to.equal(expected));

  const required = (a: object) => objectOf({ a }, { required: ['a'] });
  const UNMASKABLE: [title: string, flags: Flags, schema: object, source: unknown, message: string][] = [
    ['a value without a constant', mask('value'), IMPOSSIBLE, 'x', 'no constant that is valid for value;'],
    ['a required field without one', mask('value.a'), required(IMPOSSIBLE), { a: 'x' }, 'no constant that is valid for value.a'],
    ['a pseudonym for the only value', pseudonym('value.a'), required({ const: 'k' }), { a: 'k' }, 'no pseudonym that is valid'],
    ['an object that fits no choice', mask('value.a'), { anyOf: [STRING, { type: 'null' }] }, { a: 1 }, 'does not fit'],
    [
      'a pseudonym for a pattern',
      pseudonym('value.a'),
      required({ ...STRING, pattern: '^a$' }),
      { a: 'a' },
      'the masked value does not fit',
    ],
    [
      'choices of which none has a pseudonym',
      pseudonym('value.a'),
      { anyOf: [required({ const: 'a' }), required({ const: 'b' })] },
      { a: 'a' },
      'no pseudonym',
    ],
  ];
  for (const [title, flags, schema, source, message] of UNMASKABLE)
    it(`leaves out ${title}`, async () => {
      expect(await copyValue(flags, json(source), withSchema('JSON', schema)).catch(String)).to.include(message);
    });

  const KEYS: [key: string | null, flags: Flags, expected: string | null, outcome: string][] = [
    [null, except('value.id'), null, 'unchanged'],
    ['a', mask('value.id'), 'a', 'unchanged'],
    ['a', except('value.id', 'key'), 'a', 'unchanged'],
    ['a', except('value.id'), 'a', 'excepted'],
    ['b', except('value.id'), '#', 'masked'],
    ['id', except('value.id'), '#', 'masked'],
    ['{"id":"a"}', except('value.id'), '{"id":"a"}', 'excepted'],
    ['{"id":"a","n":"b"}', { ...except('value.id'), ...mask('key.n') }, '{"id":"a","n":"#"}', 'masked'],
  ];
  for (const [key, flags, expected, outcome] of KEYS)
    it(`calls the key ${key} ${outcome} with ${json(flags)}`, async () => {
      const copy = await (await createCopier(flags))({ key, value: '{"id":"a"}' });
      expect([toText(copy.key), copy.keyOutcome]).to.deep.equal([expected, outcome]);
    });

  it('stops at a key that is excepted in only some of its records, as with a tombstone', async () => {
    const copyRecord = await createCopier(except('value.id'));
    for (const key of ['a', 'a']) await copyRecord({ key, value: '{"id":"a"}' });
    expect(await copyRecord({ key: 'a' }).catch(String)).to.include('would become two keys');
  });

  it('accepts a readable value that is also a key which no flag names', async () => {
    const copyRecord = await createCopier(except('value.b'));
    const copy = await copyRecord({ key: ADDRESS, value: json({ b: `<${ADDRESS}>` }) });
    expect([toText(copy.key), toText(copy.value)]).to.deep.equal(['#', json({ b: `<${ADDRESS}>` })]);
  });

  it('keeps the header that names the schema, although all other headers are left out', async () => {
    const copyRecord = await createCopier(except('value.a'), { value: withSchema('JSON', objectOf({ a: STRING })) });
    const { headers } = await copyRecord({ value: '{"a":"x"}', headers: { __value_schema_id: SCHEMA_ID, other: 'x' } });
    expect(headers.map(([name, value]) => [String(name), value])).to.deep.equal([['__value_schema_id', SCHEMA_ID]]);
  });

  it('keeps the bytes of a format if only the name of a mask could reach into them, and looks for leaks there', async () => {
    const copyRecord = await createCopier(mask('header.h'), { value: { format: { name: 'json', wrappers: ['gzip'] } } });
    const bytes = gzipSync('{"a": 1}');
    const withFileName = Buffer.concat([bytes.subarray(0, 10), Buffer.from(`${ADDRESS}\0`), bytes.subarray(10)]).fill(8, 3, 4);

    expect((await copyRecord({ value: withFileName })).value).to.deep.equal(withFileName);
    expect(await copyRecord({ value: withFileName, headers: { h: ADDRESS } }).catch(String)).to.include(
      'still readable in value',
    );
  });

  it('takes the name of a declared field for no leak', async () => {
    const copyRecord = await createCopier(mask('header.h'), { value: withSchema('JSON', objectOf({ customer_name: STRING })) });
    const value = Buffer.concat([SCHEMA_ID, Buffer.from('{"customer_name":"a"}')]);
    expect((await copyRecord({ value, headers: { h: 'customer_name' } })).value).to.deep.equal(value);
  });

  it('calls a key masked whose pseudonym is the key itself', async () => {
    const schema = withSchema('AVRO', { type: 'fixed', name: 'Empty', size: 0 });
    expect((await (await createCopier(pseudonym('key'), { key: schema }))({ key: SCHEMA_ID })).keyOutcome).to.equal('masked');
  });

  const copyJsonFormat = async (flags: Flags, source: string) =>
    (await copyValue(flags, json(source).slice(1, -1), withSchema('JSON', {}))).text;

  it('leaves out a value with a schema in which a mask finds no fields', async () => {
    expect(await copyJsonFormat(mask('value.x'), '12').catch(String)).to.include('the value has no fields with');
  });

  it('counts a namesake in another part as masked, but not as found', () => {
    const fields = parseMaskedFields(mask('value.a'));
    const countFields = (part: 'key' | 'value') => {
      const place = Place.createRoot(part, fields).getChild('a');
      return [place.namingFields.length, place.foundFields.length];
    };
    expect([countFields('key'), countFields('value')]).to.deep.equal([
      [1, 0],
      [1, 1],
    ]);
  });

  it('takes the mask of a whole part for no name', async () => {
    const copy = await (await createCopier(mask('key')))({ value: '{"key":"a"}' });
    expect(toText(copy.value)).to.equal('{"key":"a"}');
  });

  it('shows nothing by its name within a mask, and keeps no list for the sake of a mask', async () => {
    expect((await copyValue({ ...mask('value.a'), ...pseudonym('key.id') }, '{"a":{"id":1}}')).text).to.equal('{"a":{}}');
    expect((await copyValue({ ...except('key'), ...mask('key.id') }, '[{"id":1}]')).text).to.equal('[]');

    const schema = withSchema('JSON', objectOf({ a: { type: 'array', items: objectOf({ b: STRING }) } }));
    expect((await copyValue(mask('value.a', 'value.a.b'), '{"a":[{"b":"x"}]}', schema)).text).to.equal('{"a":[]}');
  });

  it('accepts a short value that is also readable, and stops at one of ten characters', async () => {
    const copyTwice = (text: string) => copyValue(mask('value.a'), json({ a: text, b: text })).then(() => 'copied', String);
    expect(await copyTwice('123456789')).to.equal('copied');
    expect(await copyTwice('1234567890')).to.include('still readable in value.b');
  });

  it('gives a value the same pseudonym in each release, so that copies with one key join', () => {
    const pseudonyms = new Pseudonyms(Buffer.from('secret'));
    expect([pseudonyms.toDigits('a'), pseudonyms.permute(1n, [0n, 65_535n])]).to.deep.equal(['4535438227154695', 59318n]);
  });

  it('permutes only the numbers of a range', () => {
    const pseudonyms = new Pseudonyms(Buffer.from('secret'));
    const results = [0n, 1n, 2n, 3n, 4n].map((value) => pseudonyms.permute(value, [1n, 3n]));
    expect([results[0], results.slice(1, 4).toSorted((a, b) => Number(a) - Number(b)), results[4]]).to.deep.equal([
      undefined,
      [1n, 2n, 3n],
      undefined,
    ]);
  });
});
