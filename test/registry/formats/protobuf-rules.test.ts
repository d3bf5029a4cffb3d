/** The rules of protoc for new schemas. `compat/run schemas protoc` compares them on random schemas. */
import { expect } from 'chai';
import { protobufFormat } from '../../../src/registry/formats/protobuf/protobuf.ts';

const parse = (body: string, options: object = { isNew: true }, syntax = 'proto3') =>
  protobufFormat.parse(`syntax = "${syntax}"; package shop; ${body}`, new Map(), options);

describe('a new Protobuf schema', () => {
  const TWICE = 'message M { int32 a = 1; int32 b = 1; }';

  for (const [body, problem] of Object.entries({
    [TWICE]: 'shop.M: a = 1 and b = 1 have the same number; give each field its own number',
    'message M { message N { int32 a = 1; oneof o { int32 b = 1; } } }': 'shop.M.N: a = 1 and b = 1 have the same number',
    'message M { int32 a = 1; int64 a = 2; }': 'shop.M.a: the name is declared twice',
    'message M { message N {} int32 N = 1; }': 'shop.M.N: the name is declared twice',
    'message M { int32 a = 0; }': 'shop.M.a: the number 0 is not valid',
    'message M { int32 a = 19000; }': 'the number 19000 is not valid',
    'message M { int32 a = 536870912; }': 'the number 536870912 is not valid',
    'message M { reserved 2 to 4; int32 a = 4; }': 'shop.M.a: the number 4 is reserved',
    'message M { reserved "a"; int32 a = 1; }': 'shop.M.a: the name is reserved',
    'message M { int32 a_b = 1; int32 aB = 2; }': 'a_b = 1 and aB = 2 have the same name in JSON',
    'message M { int32 a = 1 [default = 2]; }': 'proto3 has no required fields, defaults or groups',
    'enum E { A = 1; }': 'the first constant of an enum has to be 0',
    'enum E { A = 0; B = 0; }': 'add option allow_alias = true',
  }))
    it(`is refused with ${body}`, () => expect(() => parse(body)).to.throw(problem));

  it('may have the numbers beside the forbidden ones, aliases, and one constant in two enums', () => {
    const message =
      'message M { reserved 2 to 4; int32 a = 1; int32 b = 5; int32 c = 18999; int32 d = 20000; int32 e = 536870911; }';
    expect(parse(`${message} enum E { option allow_alias = true; A = 0; B = 0; } enum F { A = 0; }`).text).to.include('enum F');
    expect(parse('enum E { A = 1; }', { isNew: true }, 'proto2').text).to.include('A = 1');
  });

  it('stays readable if it is registered already', () => {
    for (const options of [{}, { isNew: true, isRegistered: true }]) expect(parse(TWICE, options).text).to.include('b = 1');
  });
});
