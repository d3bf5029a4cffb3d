/** Compares the conversion of records with the records that Apache Avro for Java and Python's protobuf print. See `suites`. */
import { execFileSync } from 'node:child_process';
import { isArray, isObject, type Json, JsonNumber, parseJson } from '../../../src/basics/json-text.ts';
import { loadSchemaCodec } from '../../../src/registry/records/codecs.ts';
import { SEED } from '../../../test/support/property.ts';

interface Printed {
  readonly schema: string;
  readonly hex: string;
  /** The format's own JSON. */
  readonly json: string;
  /** Another JSON for the same record. */
  readonly written: string;
}

const FOLDER = 'compat/schemas/conversion';
const MOST_SHOWN = 5;
const [jars = '', python = ''] = process.argv.slice(2);
const numbers = [String(SEED), process.env['SCHEMAS'] ?? '500'];
const PEERS = [
  ['AVRO', 'java', ['-Xmx512m', '-XX:TieredStopAtLevel=1', '-cp', `${jars}/*`, `${FOLDER}/AvroRecords.java`]],
  ['PROTOBUF', python, ['-B', `${FOLDER}/protobuf_records.py`]],
] as const;

const SPECIFIED_FORM = { ignoresLogicalTypes: true };

function isSame(ours: Json | undefined, theirs: Json): boolean {
  if (isArray(ours) && isArray(theirs))
    return ours.length === theirs.length && theirs.every((item, index) => isSame(ours[index], item));
  if (isObject(ours) && isObject(theirs))
    return ours.size === theirs.size && [...theirs].every(([name, value]) => isSame(ours.get(name), value));
  if (!(ours instanceof JsonNumber)) return ours === theirs;
  if (!(theirs instanceof JsonNumber)) return false;
  if (ours.isInteger && theirs.isInteger) return ours.text === theirs.text;
  // Libraries choose different digits for the same float. The comparison of the bytes covers doubles.
  const ourValue = Number(ours.text);
  const theirValue = Number(theirs.text);
  if (Object.is(Math.fround(ourValue), Math.fround(theirValue))) return true;
  // By way of a double, Java's 7.038531E-26 rounds to the neighbour of its float.
  return Math.abs(ourValue - theirValue) < Math.abs(theirValue) * 2 ** -24;
}

console.log(`SEED=${SEED}`);
for (const [schemaType, command, options] of PEERS) {
  const output = execFileSync(command, [...options, ...numbers], { encoding: 'utf8', maxBuffer: 2 ** 29, stdio: 'pipe' });
  const lines = output.trimEnd().split('\n');
  let failed = 0;
  for (const line of lines) {
    const { schema, hex, json, written } = JSON.parse(line) as Printed;
    try {
      const codec = await loadSchemaCodec({ schemaType, schema, references: [] });
      const data = Buffer.from(hex, 'hex');
      const ours = codec.decode(data, SPECIFIED_FORM);
      if (!isSame(parseJson(ours), parseJson(json))) throw new Error(`the JSON is ${ours}`);
      const readable = codec.decode(data, { isReadable: true, hasUnionNames: true });
      const inputs = [[ours, SPECIFIED_FORM], [json, SPECIFIED_FORM], [codec.decode(data)], [readable], [written]] as const;
      for (const [text, form] of inputs) {
        const bytes = Buffer.from(codec.encode(text, undefined, form)).toString('hex');
        if (bytes !== hex) throw new Error(`${text} becomes ${bytes}`);
      }
    } catch (error) {
      if (++failed <= MOST_SHOWN) console.log(`${String(error)}\n  schema ${schema}\n  bytes  ${hex}\n  JSON   ${json}\n`);
      process.exitCode = 1;
    }
  }
  console.log(`${schemaType}:\n${lines.length - failed} passed, ${failed} failed`);
}
