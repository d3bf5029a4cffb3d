/** The errors about invalid bodies, which repeat no value that may contain a secret. */
import { expect } from 'chai';
import { Type } from 'typebox';
import { checkBody, toStrictSchema } from '../../src/control/validation.ts';

describe('the validation of a body', () => {
  const named = Type.Object({ name: Type.String() });
  const schema = Type.Partial(
    Type.Object({
      count: Type.Number(),
      password: Type.String({ writeOnly: true, minLength: 9 }),
      level: Type.Enum(['low', 'high']),
      side: Type.Union([Type.Literal('key'), Type.Literal('value')]),
      limit: Type.Union([Type.Literal('none'), Type.Number()]),
      owner: Type.Union([Type.Number(), named]),
      topic: Type.Union([Type.String(), named]),
    }),
  );

  for (const [body, message] of [
    ['secret', /^the body must be object, not a string$/],
    [{ password: 'secret' }, /, not a string$/],
    [{ password: null }, /, not null$/],
    [{ password: true }, /, not true or false$/],
    [{ count: { password: 'secret' } }, /, not an object$/],
    [{ count: 'a', side: 'b' }, /^count must be number, not "a"$/],
    [{ owner: { name: 'a', id: 1 } }, /^owner has no property "id"; (?!write it as a string)/],
    [{ level: 'a' }, /^level must be one of low, high, not "a"$/],
    [{ side: 'a', limit: 'b' }, /^side must be one of key, value, not "a"$/],
    [{ limit: 'a' }, /^limit must match a schema in anyOf, not "a"$/],
    [{ topic: { name: 'a', id: 1 } }, /^topic has no property "id"; write it as a string, or as an object with name$/],
  ] as const) {
    it(`refuses ${JSON.stringify(body)}`, () => {
      expect(() => checkBody(schema, body)).to.throw(message);
    });
  }

  it('allows unknown properties where the schema does, or lists none', () => {
    for (const openSchema of [
      { type: 'object', default: null },
      { type: 'object', properties: { properties: {} }, additionalProperties: true },
    ]) {
      expect(toStrictSchema(openSchema)).to.deep.equal(openSchema);
    }
  });
});
