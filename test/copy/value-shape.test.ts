import { expect } from 'chai';
import { type Json, JsonNumber, printJson } from '../../src/basics/json-text.ts';
import { Pseudonyms, SHARED_RANGE } from '../../src/copy/masking/pseudonyms.ts';
import {
  buildDecimalShape,
  buildEnumShape,
  buildFixedShape,
  buildIntegerShape,
  buildStructureShape,
  DATE_SHAPE,
  FLOAT_SHAPE,
  NUMBER_SHAPE,
  type Scalar,
  TEXT_SHAPE,
  toRequiredField,
  type ValueShape,
} from '../../src/copy/masking/value-shape.ts';

const number = (text: string) => new JsonNumber(text);
const pseudonyms = new Pseudonyms(Buffer.from('secret'));

/** As JSON, and undefined if the type has none. */
function printPseudonym(shape: ValueShape, value: Scalar): string | undefined {
  const pseudonym: Json | undefined = shape.toPseudonym?.(value, pseudonyms);
  return pseudonym === undefined ? undefined : printJson(pseudonym);
}

/** The digits that a text gets, and so each wide number with that text. */
const digitsOf = (text: string) => JSON.parse(printPseudonym(TEXT_SHAPE, text) ?? '') as string;

describe('the pseudonym of a type', () => {
  const SMALL_INTEGER = buildIntegerShape([0n, 9n]);

  const WITHOUT_PSEUDONYM: [title: string, shape: ValueShape, value: Scalar][] = [
    ['an infinite float', FLOAT_SHAPE, 'Infinity'],
    ['a float that is no number', FLOAT_SHAPE, 'NaN'],
    ['a number that an enum with null lacks', buildEnumShape([null, number('1')]), number('2')],
    ['an integer outside its range', SMALL_INTEGER, number('10')],
    ['a fraction in an integer', buildIntegerShape(SHARED_RANGE), number('1.5')],
    ['an empty text in an integer', SMALL_INTEGER, ''],
    ['a text that only begins with a digit', SMALL_INTEGER, '1a'],
    ['a date that is none', DATE_SHAPE, 'soon'],
    ['a date after the year 9999', DATE_SHAPE, '+010000-01-01'],
    ['a symbol that the enum lacks', buildEnumShape(['a', 'b']), 'c'],
    ['a text in an enum of numbers', buildEnumShape([number('1'), number('2')]), '1'],
    ['more bytes than a fixed type has', buildFixedShape(1), 'ab'],
    ['a decimal with too many digits', buildDecimalShape(2, 0, 'latin1'), number('100')],
  ];
  for (const [title, shape, value] of WITHOUT_PSEUDONYM)
    it(`does not exist for ${title}`, () => {
      expect(printPseudonym(shape, value)).to.equal(undefined);
    });

  it('is the same for two spellings of a fraction, but keeps all digits apart', () => {
    const texts = ['1.50', '1.5', '0.10000000000000000001', '1e21', '1000000000000000000000'];
    const expected = ['1.5', '1.5', '0.10000000000000000001', '1e+21', '1000000000000000000000'];
    expect(texts.map((text) => printPseudonym(NUMBER_SHAPE, number(text)))).to.deep.equal(expected.map(digitsOf));
  });

  it('has the digits of the text only for an integer whose range holds all such digits', () => {
    const [min, max] = SHARED_RANGE;
    const ranges = [SHARED_RANGE, [min + 1n, max], [min, max - 1n]] as const;
    const value = String(min + 5n);
    const hasDigits = ranges.map((range) => printPseudonym(buildIntegerShape(range), value) === digitsOf(value));
    expect(hasDigits).to.deep.equal([true, false, false]);
  });

  it('is a date for a date', () => {
    expect(printPseudonym(DATE_SHAPE, '2020-02-29'))
      .to.match(/^"\d{4}-\d\d-\d\d"$/)
      .and.not.include('2020-02-29');
  });

  for (const symbols of [['a', 'b', 'c'], ['1', '2.0', '3'].map(number)])
    it(`gives each of ${printJson(symbols)} its own symbol`, () => {
      const values = symbols.map((symbol) => (typeof symbol === 'string' ? symbol : number(`${symbol.text}e0`)));
      const results = values.map((value) => printPseudonym(buildEnumShape(symbols), value));
      expect(results).to.have.members(symbols.map((symbol) => printJson(symbol)));
    });

  it('has the size of a fixed type', () => {
    expect(printPseudonym(buildFixedShape(0), '')).to.equal('""');
    expect(JSON.parse(printPseudonym(buildFixedShape(4), 'abcd') ?? ''))
      .to.have.length(4)
      .and.not.equal('abcd');
  });

  it("is a number for Avro's decimal, and bytes for Connect's", () => {
    const asNumber = Number(printPseudonym(buildDecimalShape(2, 0, 'latin1'), number('7')));
    const asBytes = JSON.parse(printPseudonym(buildDecimalShape(2, 0, 'base64'), 'Bw==') ?? '') as string;
    const bytes = Buffer.from(asBytes, 'base64');
    expect(bytes.readIntBE(0, bytes.length)).to.equal(asNumber);
  });

  it('is the value itself for what has only one, or says how to read others', () => {
    const shapes = [buildEnumShape(['a']), buildEnumShape(['a', 'b']), buildStructureShape('')];
    expect(shapes.map((shape) => shape.staysInPseudonyms)).to.deep.equal([true, false, true]);
    expect(toRequiredField(TEXT_SHAPE).isRequired).to.equal(true);
  });
});
