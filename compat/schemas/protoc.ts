/** Compares which random Protobuf schemas the registry and protoc accept. The argument is a Python with grpcio-tools. */
import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { getErrorMessage } from '../../src/basics/thrown.ts';
import { protobufFormat } from '../../src/registry/formats/protobuf/protobuf.ts';
import { SEED } from '../../test/support/property.ts';

const COUNT = Number(process.env['SCHEMAS'] ?? 3000);
const MOST_SHOWN = 5;

/** Prints 0 for each line of its input that protoc accepts. */
const JUDGE = `
import sys, tempfile
from grpc_tools import protoc
with tempfile.TemporaryDirectory() as folder:
    for line in sys.stdin:
        with open(f"{folder}/a.proto", "w") as file: file.write(line)
        print(protoc.main(["protoc", f"-I{folder}", f"-o{folder}/out", "a.proto"]))
`;

const pick = fc.constantFrom;
const join = (...parts: readonly fc.Arbitrary<unknown>[]): fc.Arbitrary<string> =>
  fc.tuple(...parts).map((words) => words.join(' '));
const several = (item: fc.Arbitrary<string>, maxLength: number): fc.Arbitrary<string> =>
  fc.array(item, { maxLength }).map((items) => items.join(' '));

const names = pick('a', 'b', 'c', 'd', 'a_b', 'aB', 'N', 'E');
const numbers = fc.oneof(
  { arbitrary: fc.integer({ min: 1, max: 6 }), weight: 5 },
  { arbitrary: pick(0, 18_999, 19_000, 19_999, 20_000, 536_870_911, 536_870_912), weight: 1 },
);
const reserved = pick('reserved 2;', 'reserved 4 to 5;', 'reserved "b", "B";');
const field = (types: fc.Arbitrary<string>): fc.Arbitrary<string> => join(types, names, pick('='), numbers, pick(';'));
const fields = field(
  pick('optional int32', 'repeated string', 'optional bytes', 'required bool', 'map<sint64, int32>', 'map<float, int32>'),
);
const constants = join(pick('A', 'B', 'C'), pick('='), pick(0, 0, 1, 2, -1), pick(';'));
const enumType = join(pick('enum E {'), several(constants, 3), pick('', '', 'reserved 2;', 'reserved "B";'), pick('}'));
const member = fc.oneof(
  { arbitrary: fields, weight: 5 },
  { arbitrary: join(pick('oneof'), names, pick('{'), several(field(pick('int32')), 2), pick('}')), weight: 1 },
  { arbitrary: join(pick('message N {'), several(fields, 2), pick('}')), weight: 1 },
  { arbitrary: enumType, weight: 1 },
);
const files = join(
  pick('syntax = "proto2";', 'syntax = "proto3";'),
  pick('message M {'),
  several(member, 3),
  fc.oneof(pick(''), pick('', 'extensions 6 to 9;'), reserved),
  pick('}'),
);

function findProblem(text: string): string | undefined {
  try {
    // The serializers for Python and Node.js register a descriptor.
    const descriptor = protobufFormat.parse(text, new Map(), { isNew: true }).toFormat('serialized') ?? '';
    protobufFormat.parse(descriptor, new Map(), { isNew: true });
    return undefined;
  } catch (error) {
    return getErrorMessage(error);
  }
}

console.log(`SEED=${SEED}`);
const texts = await fc.sample(files, { numRuns: COUNT, seed: SEED });
const exitCodes = execFileSync(process.argv[2] ?? '', ['-B', '-c', JUDGE], {
  input: texts.join('\n'),
  encoding: 'utf8',
  stdio: ['pipe', 'pipe', 'ignore'],
}).split('\n');

const differing = texts.filter((text, index) => (findProblem(text) === undefined) !== (exitCodes[index] === '0'));
for (const text of differing.slice(0, MOST_SHOWN)) console.log(`${text}\n  ${findProblem(text) ?? 'only protoc refuses it'}`);
console.log(`protoc accepts ${exitCodes.filter((code) => code === '0').length}`);
console.log(`${COUNT - differing.length} passed, ${differing.length} failed`);
if (differing.length > 0) process.exitCode = 1;
