import { expect } from 'chai';
import { extractConnectPayload } from '../../src/console/messages/envelope.ts';
import {
  buildColumnPath,
  parseFieldColumns,
  formatFieldValue,
  buildColumnTitle,
} from '../../src/console/messages/field-columns.ts';

const textOf = (json: unknown, column: string): string | undefined => {
  const path = parseFieldColumns(column)[0]?.parsedPath;
  return path === undefined ? expect.fail(`${column} is no column`) : formatFieldValue(JSON.stringify(json), path);
};

describe('a column for a field', () => {
  it('survives an address, whatever the name of the field is', () => {
    for (const name of ['total', 'ship to', 'a,b', 'say "hi", \\n', 'line\nbreak', '17', '', '__proto__', 'a.b']) {
      const column = buildColumnPath('value', ['outer', name]);
      expect(parseFieldColumns(`key.id,${column},value.last`).map(({ columnPath }) => columnPath)).to.deep.equal([
        'key.id',
        column,
        'value.last',
      ]);
      expect(textOf({ outer: { [name]: 'found' } }, column), column).to.equal('found');
    }
  });

  it('shows the field of all items of an array', () => {
    const order = { items: [{ sku: 'A', length: 7 }, {}, { sku: 'B' }], tags: ['new', 1] };
    expect(textOf(order, buildColumnPath('value', ['items', 2, 'sku']))).to.equal('A, –, B');
    expect(textOf(order, 'value.items.discount')).to.equal(undefined);
    expect(textOf(order, buildColumnPath('value', ['tags', 0]))).to.equal('["new",1]');
    expect(textOf(order, buildColumnPath('value', ['items', 0, 'length']))).to.equal('7');
  });

  it('tells null from a missing field', () => {
    expect([textOf({ a: null }, 'value.a'), textOf({}, 'value.a'), textOf('text', 'value.a')]).to.deep.equal([
      'null',
      undefined,
      undefined,
    ]);
  });

  it('has no path if an address names something else', () => {
    expect(
      parseFieldColumns('total,offset,value.a == 1,value.,headers,headers.a.b').map(({ parsedPath }) => parsedPath),
    ).to.deep.equal(Array<undefined>(6).fill(undefined));
  });

  it('has the shortest end of its path as its title that is not ambiguous', () => {
    const columns = parseFieldColumns('value.before.id,value.after.id,value.op,value.Time,key.id,value.key.id,headers.source');
    expect(columns.map((one) => buildColumnTitle(one, columns, ['Time']))).to.deep.equal([
      'before.id',
      'after.id',
      'op',
      'value.Time',
      'key.id',
      'value.key.id',
      'source',
    ]);
  });
});

describe('the payload of a Kafka Connect envelope', () => {
  const envelope = '{"schema":{"name":"} \\",\\"payload\\":","default":{"a":1,"payload":2}},"payload":{"id":7}}';

  it('follows the whole schema', () => {
    expect(extractConnectPayload(envelope, true)).to.equal('{"id":7}');
    expect(extractConnectPayload(envelope.slice(0, -3), false)).to.equal('{"id":');
  });

  it('may come before the schema, and the schema may be null', () => {
    expect(extractConnectPayload(' { "payload": [1, {"a":2}] , "schema": {} }\n', true)).to.equal('[1, {"a":2}]');
    expect(extractConnectPayload('{"schema":null,"payload":"a, b"}', true)).to.equal('"a, b"');
    expect(extractConnectPayload('{"schema":null,"payload":"a, b', false)).to.equal('"a, b');
  });

  it('is missing in an object with a third member', () => {
    expect(extractConnectPayload('{"schema":{},"payload":1,"x":2}', true)).to.equal(undefined);
    expect(extractConnectPayload('{"schema":{},"payload":1,"x":"cu', false)).to.equal(undefined);
  });

  it('is missing in other texts', () => {
    for (const text of [envelope.slice(0, 30), '{"schema":{},"other":1}', '{"payload":1}', `${envelope} and more`, ''])
      expect(extractConnectPayload(text, true), text).to.equal(undefined);
  });
});
