/** Filters for messages, which the broker and the console share. */
import { expect } from 'chai';
import { InvalidExpression } from '../../src/inspect/filter/expression.ts';
import { intersectMissingFields } from '../../src/inspect/filter/field-paths.ts';
import { createRecordFilter } from '../../src/inspect/filter/record-filter.ts';
import {
  createMissingFieldTracker,
  toMessageFields,
  type FilterableMessage,
  createMessagePredicate,
} from '../../src/inspect/filter/message-filter.ts';

const ORDER = {
  total: 120.5,
  paid: true,
  id: 0,
  note: null,
  'ship to': { city: 'M\u00fcnchen' },
  items: [{ name: 'bowl' }, { name: 'ball' }],
  tags: ['new', 'gift'],
};
const MESSAGE: FilterableMessage = {
  partition: 2,
  offset: 17,
  timestamp: 1_700_000_000_000,
  key: '007',
  value: JSON.stringify(ORDER).replace('"id":0', '"id":9007199254740993'),
  headers: [
    { key: 'source', value: 'app' },
    { key: 'source', value: 'web' },
    { key: 'trace-id', value: null },
    { key: 'retries', value: '3' },
  ],
};
const where = (expression: string, message = MESSAGE): boolean => createMessagePredicate({ where: expression })(message);

describe('an expression on times', () => {
  const at = (time: string): FilterableMessage => ({ ...MESSAGE, value: JSON.stringify({ time }) });

  for (const [time, comparison, expected] of [
    ['2026-01-31T12:02:00.000Z', '>= "2026-01-31T12:02:00Z"', true],
    ['2026-01-31T12:02:00.000Z', '== "2026-01-31T12:02:00Z"', true],
    ['2026-01-31T12:02:00.000Z', '!= "2026-01-31T12:02"', false],
    ['2026-01-31T12:02:00.000Z', '> "2026-01-31T12:02"', false],
    ['2026-01-31T12:02:00Z', '< "2026-01-31T12:02:00.5Z"', true],
    ['2026-01-31T12:02:00.000000001Z', '> "2026-01-31T12:02:00Z"', true],
    ['2026-01-31T13:02:00+01:00', '== "2026-01-31 12:02:00"', true],
    ['2026-01-31T23:30:00-0530', '>= "2026-02-01"', true],
    ['1969-12-31T23:59:59.5Z', '> "1969-12-31T23:59:59Z"', true],
    ['2026-01-31T12:02:00Z', '> "2026-01"', true],
    ['2026-01-31T14:00:00.000Z', '>= 1769868000000', true],
    ['2026-01-31T14:00:00.000Z', '> 1769868000000', false],
    ['2026-01-31T15:00:00+01:00', '== 1769868000000', true],
    ['2026-13-01', '== "2026-14-01"', false],
  ] as const)
    it(`finds that ${time} ${comparison} is ${expected}`, () => {
      expect(where(`value.time ${comparison}`, at(time))).to.equal(expected);
    });

  it("compares the record's timestamp with a time", () => {
    expect(where('timestamp == "2023-11-14T22:13:20Z" && "2023-11-15" > timestamp')).to.equal(true);
    expect(where('value.time < timestamp', at('2023-11-14T22:13:19.999Z'))).to.equal(true);
    expect(where('timestamp > "2023-11-14T22:13:20Z"')).to.equal(false);
  });
});

describe('an expression on numbers', () => {
  for (const [json, comparison, expected] of [
    ['0.30000000000000001', '== 0.3', false],
    ['0.30000000000000001', '> 0.3', true],
    ['0.3', '== 0.30000000000000001', false],
    ['0.30000000000000000000', '== 3e-1', true],
    ['"0.30000000000000001"', '== 0.3', false],
    ['"12345678901234567.89"', '< 12345678901234567.9', true],
    ['1e400', '> 9e399', true],
    ['1e21', '== 1000000000000000000000', true],
    ['0.30000000000000001', '== true', false],
    ['"9.99"', '< "10.00"', true],
    ['["\\u00001", 1234567890123456]', '== 1', false],
  ] as const)
    it(`finds that ${json} ${comparison} is ${expected}`, () => {
      expect(where(`value.x ${comparison}`, { ...MESSAGE, value: `{"x":${json}}` })).to.equal(expected);
    });
});

describe('an expression on the fields of a message', () => {
  for (const [expression, expected] of Object.entries({
    'value.total > 100 && headers.source == "web"': true,
    'value.total > 100 && headers.source == "app"': false,
    'value.total > 200 || (value.paid && !value.missing)': true,
    '!(value.total > 100)': false,
    'value.id == 9007199254740993': true,
    'value.id == 9007199254740992': false,
    'value.id > 9007199254740992': true,
    "value['ship to'].city == 'M\u00fcnchen'": true,
    'value.items[1].name === "ball"': true,
    'value.items.length == 2': true,
    'value.items.name == "ball"': true,
    'value.items.name == "bell"': false,
    '"ball" == value.items.name && value.items.name == "bowl"': true,
    'value.items.name != "ball"': false,
    'value.items.name != "bell"': true,
    'value.items.name contains "OW" && value.items.name > "bb"': true,
    'value.items.name && !value.items.none': true,
    'value.items[2].name == null': true,
    'value.items contains "BOWL"': false,
    'value.tags contains "gift"': true,
    'value.tags == "gift" && value.tags > "h" && "new" == value.tags': true,
    'value.tags != "gift" || value.tags == null || value.tags == "old"': false,
    'value contains "BOWL"': true,
    'value.note == null && value.none == null && headers.none == null': true,
    'value.none.deeper.still > 1': false,
    'value.none != "x"': true,
    'key == "007"': true,
    'key == "7"': false,
    'key == 7': true,
    'headers.retries >= 3 && headers.retries < 10': true,
    'headers.trace-id == null': true,
    'value.paid == "true"': true,
    'partition == 2 && offset >= 17 && timestamp > 1.6e12': true,
    'value.constructor == null && value.__proto__ == null': true,
    'value.total < "abc"': false,
  }))
    it(`${expression} is ${expected}`, () => expect(where(expression)).to.equal(expected));

  for (const [expression, message] of Object.entries({
    [`${'('.repeat(2000)}key`]: 'an expression has at most 100 nested parentheses',
    'value.total = 1': '"=" at character 13 is not valid here; compare with ==',
    'value.total > 1 & key == 1': '"&" at character 17 is not valid here; write &&',
    'total > 1': 'there is no total at character 1; a field begins with key, value',
    'value.total >': 'a field or a value is missing at the end',
    '(value.total > 1': ') is missing at the end',
    'value.total > 1 value.paid': 'value at character 17 is not valid there; expected && or ||',
    'key == "open': `"\\"" at character 8 is not valid here; the closing quotation mark is missing`,
    'value.push(1)': '( at character 11 is not valid there',
    '': 'a field or a value is missing',
  }))
    it(`${expression || 'an empty text'} is refused`, () => {
      expect(() => createMessagePredicate({ where: expression })).to.throw(InvalidExpression, message);
    });

  it('leaves decimals and digits in texts as they are', () => {
    const value = '{"pi":3.14159265358979323846,"text":"12345678901234567890","n":-12345678901234567890}';
    expect(where('value.pi > 3.1 && value.pi < 3.2 && value.text == "12345678901234567890"', { ...MESSAGE, value })).to.equal(
      true,
    );
    expect(where('value.n == -12345678901234567890', { ...MESSAGE, value })).to.equal(true);
    expect(where('value.n == -12345678901234567891', { ...MESSAGE, value })).to.equal(false);
  });

  for (const [number, neighbour] of [
    ['9007199254740993', '9007199254740992'],
    ['-0.30000000000000001', '-0.3'],
    ['1.0000000000000001E+2', '100'],
    ['1e-400', '0'],
    ['-2.5E400', '-2.5E401'],
  ])
    it(`tells ${number} from ${neighbour} wherever JSON has it`, () => {
      for (const member of [number, `\r\n\t ${number} `, `[${number}]`, `[7,${number}]`, `[7, ${number}, 7]`]) {
        const message = { ...MESSAGE, value: `{"id":"4e812","a":0.30000000000000004,"b":":1.2.3.4.5.6.7.8.9","x":${member}}` };
        expect(where(`value.x == ${number} && value.x != ${neighbour}`, message), member).to.equal(true);
      }
    });

  it('reads values with large texts, beside large integers', () => {
    const value = `{"id":9007199254740993,"file":"${'x'.repeat(20_000_000)}"}`;
    expect(where('value.id == 9007199254740993', { ...MESSAGE, value })).to.equal(true);
  });

  it('reads values with a large text of digits', () => {
    const value = `{"id":7,"file":"data:${'1'.repeat(20_000_000)}"}`;
    expect(where('value.id == 7', { ...MESSAGE, value })).to.equal(true);
  });

  it('follows a path through arrays within arrays, however deep', () => {
    const value = '{"boxes":[{"items":[]},{"items":[[{"sizes":[3,4]}],null]}],"none":[]}';
    expect(where('value.boxes.items.sizes[1] == 4 && value.boxes.items.sizes contains 3', { ...MESSAGE, value })).to.equal(true);
    expect(where('value.none.sku == null && value.none.sku != "A"', { ...MESSAGE, value })).to.equal(true);
    expect(where('value.a == 1', { ...MESSAGE, value: `${'['.repeat(100_000)}{"a":1}${']'.repeat(100_000)}` })).to.equal(true);
  });

  it('does not take an array for null, whatever it contains', () => {
    expect(where('value.a != null && value.b != null', { ...MESSAGE, value: '{"a":[],"b":[null]}' })).to.equal(true);
  });

  it('compares a long array with a constant, but not with another field', () => {
    const message = { ...MESSAGE, value: JSON.stringify({ a: Array.from({ length: 1001 }, (_, x) => ({ x, y: 0 })) }) };
    expect(where('value.a.x == 1000', message)).to.equal(true);
    for (const expression of ['value.a.x < value.a.y', 'value contains value.a.x'])
      expect(() => where(expression, message)).to.throw(InvalidExpression, '1001 items');
  });

  it('treats a value that is not JSON as text', () => {
    expect(where('value == "hello"', { ...MESSAGE, value: 'hello' })).to.equal(true);
    expect(where('value > 5', { ...MESSAGE, value: '17' })).to.equal(true);
    expect(where('value.total > 5', { ...MESSAGE, value: '{"total": 17' })).to.equal(false);
    expect(where('value == null', { ...MESSAGE, value: null })).to.equal(true);
  });
});

describe('the missing fields of an expression', () => {
  function missingIn(expression: string, ...values: unknown[]) {
    const census = createMissingFieldTracker({ where: expression });
    for (const value of values) census?.observe(toMessageFields({ ...MESSAGE, value: JSON.stringify(value) }));
    return census?.missingFields;
  }

  it('are those that no message has, not even as null or in one item', () => {
    const expression = 'false && value.note == 1 && value.items.sku == 1 && value.late && offset > 1';
    expect(missingIn(expression, { note: null, items: [{}, { sku: 1 }] }, { late: 0 })).to.deep.equal([]);
    expect(missingIn('value["gift wrap"]', ORDER)).to.deep.equal([{ field: 'value["gift wrap"]', nearest: undefined }]);
    expect(missingIn('value.total')).to.equal(undefined);
  });

  for (const [field, nearest] of Object.entries({
    'value.totl': 'value.total',
    'value.item.name': 'value.items.name',
    'value.city': 'value["ship to"].city',
    'headers.Source': 'headers.source',
  }))
    it(`suggest ${nearest} for ${field}`, () => expect(missingIn(field, ORDER)).to.deep.equal([{ field, nearest }]));

  it('are not named if a record was left out without being decoded', () => {
    const chooser = createRecordFilter({
      topic: 'orders',
      key: 'zzz',
      where: 'value.total > 1',
      undecided: 'include',
      encoded: 'value',
    });
    const record = { offset: 0, timestamp: 0, key: Buffer.from('a'), headers: [] };
    for (const value of [null, Buffer.of(2, 4)]) void chooser?.matches({ partition: 0, record: { ...record, value } });
    expect(chooser?.fieldTracker?.missingFields).to.deep.equal([]);
  });

  it('suggest nothing from the schema of an envelope', () => {
    const envelope = { schema: { name: 'Order' }, payload: { after: { name: 'Ada' } } };
    expect(missingIn('value.name', envelope)?.[0]?.nearest).to.equal('value.payload.after.name');
  });

  it('of several pages are those of each page that has examined a record', () => {
    const pages = [[{ field: 'value.a' }, { field: 'value.b' }], undefined, [{ field: 'value.b', nearest: 'value.bb' }]];
    expect(intersectMissingFields(pages)).to.deep.equal([{ field: 'value.b', nearest: 'value.bb' }]);
  });
});

describe('a filter by text', () => {
  it('ignores case, and finds letters that JSON escapes', () => {
    const value = '{"name":"M\\u00fcller"}';
    expect(createMessagePredicate({ value: 'm\u00fcller' })({ ...MESSAGE, value })).to.equal(true);
    expect(createMessagePredicate({ value: 'MAYER' })({ ...MESSAGE, value })).to.equal(false);
  });

  it('compares whole keys exactly', () => {
    expect(createMessagePredicate({ exactKey: '007' })(MESSAGE)).to.equal(true);
    expect(createMessagePredicate({ exactKey: '00' })(MESSAGE)).to.equal(false);
    expect(createMessagePredicate({ exactKey: 'null' })({ ...MESSAGE, key: null })).to.equal(false);
  });
});
