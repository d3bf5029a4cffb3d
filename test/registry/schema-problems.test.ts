import { expect } from 'chai';
import { parseSchemaProblems } from '../../src/registry/schema-problems.ts';

const SCHEMA = `{ "type": "record", "name": "Order", "fields": [
  { "name": "id", "type": "long" },
  { "name": "total", "type": "int" }
] }`;

describe('the problems of a schema', () => {
  const placeIn = (message: string, schema = SCHEMA): string | undefined => {
    const [range] = parseSchemaProblems([message], schema).problems.map((problem) => problem.range);
    return range === undefined ? undefined : schema.slice(...range);
  };

  it('name the version, and have the description and place of each difference', () => {
    const { version, problems } = parseSchemaProblems(
      [
        "{errorType:'READER_FIELD_MISSING_DEFAULT_VALUE', description:'The field 'total' at path '/fields/1' in the new schema has no default value and is missing in the old schema', additionalInfo:'total'}",
        '{oldSchemaVersion: 3}',
        "{oldSchema: '{}'}",
        "{validateFields: 'false', compatibility: 'BACKWARD'}",
      ],
      SCHEMA,
    );
    expect(version).to.equal('3');
    expect(problems.map(({ text }) => text)).to.deep.equal([
      "The field 'total' at path '/fields/1' in the new schema has no default value and is missing in the old schema",
    ]);
    expect(SCHEMA.slice(...(problems[0]?.range ?? []))).to.equal('{ "name": "total", "type": "int" }');
  });

  it('are found by path, or by line and column', () => {
    expect(placeIn("The type (path '/fields/0/type') of a field in the new schema does not match")).to.equal('"long"');
    expect(placeIn("The old schema is missing a type at path '/fields/0' in the new schema")).to.equal(undefined);
    expect(placeIn('Unexpected character at line: 2, column: 5')).to.equal('"name": "id", "type": "long" },');
    const json = '{"properties":{"a/b":{},"total":{"minimum": 3}}}';
    expect(placeIn("The value at path '#/properties/total/minimum' in the new schema is more", json)).to.equal('3');
    expect(placeIn("The keyword at path '#/properties/total/maximum' in the new schema", json)).to.equal('{"minimum": 3}');
    expect(placeIn('Could not parse Protobuf - Syntax error in line 1, column 3: no', 'messag')).to.equal('ssag');
  });

  it('have no place if the registry names none', () => {
    expect(parseSchemaProblems(['Incompatible because of different schema type'], SCHEMA).problems).to.deep.equal([
      { text: 'Incompatible because of different schema type' },
    ]);
  });
});
