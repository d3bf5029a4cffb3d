/**
 * Parses the initial users of a cluster from `kafka-storage format --add-scram` (KIP-900), such as
 * `SCRAM-SHA-256=[name=alice,password=secret]`. The parts `iterations`, `salt` and `saltedpassword`
 * are supported as well.
 *
 * Error messages never repeat a value, because it may be a password.
 */
import { pbkdf2Sync } from 'node:crypto';
import { SALT_BYTES, SCRAM_PARAMETERS_BY_MECHANISM } from '../../admin/users.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { deriveScramKeys } from '../../wire/scram-keys.ts';
import type { Random } from '../../world/random.ts';

type Mechanism = (typeof SCRAM_PARAMETERS_BY_MECHANISM)[keyof typeof SCRAM_PARAMETERS_BY_MECHANISM];

const SCRAM_FIELD_NAMES: ReadonlySet<string> = new Set([
  'name',
  'password',
  'salt',
  'saltedpassword',
  'iterations',
]);

const MIN_ITERATIONS = 4096;
const MAX_ITERATIONS = 16384;
const BASE64_PATTERN = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2,3}={0,2})?$/;

/**
 * Converts one value of `--add-scram` to a metadata record. Throws an Error that names the problem.
 */
export function parseScramUserRecord(argument: string, random: Random): MetadataRecordDraft {
  const [, mechanismName = '', fieldList] = /^([^=]*)=\[([\s\S]*)\]$/.exec(argument.trim()) ?? [];
  if (fieldList === undefined) {
    throw new Error('--add-scram takes SCRAM-SHA-256=[name=<user>,password=<password>]');
  }

  const mechanismByName = new Map<string, Mechanism>(Object.entries(SCRAM_PARAMETERS_BY_MECHANISM));
  const mechanism = mechanismByName.get(mechanismName);
  if (mechanism === undefined) {
    throw new Error(`The add-scram mechanism ${mechanismName} is not supported.`);
  }

  const fields = parseScramFields(fieldList);
  const user = fields.get('name');
  if (user === undefined) throw new Error("You must supply 'name' to add-scram");

  const iterations = parseIterations(fields.get('iterations'), mechanismName);
  const salt = parseBase64Field('salt', fields.get('salt')) ?? random.bytes(SALT_BYTES);
  const keys = deriveScramKeys(
    mechanism.hash,
    resolveSaltedPassword(fields, salt, iterations, mechanism),
  );
  const value = { name: user, mechanism: mechanism.id, salt, ...keys, iterations };
  return { kind: 'UserScramCredentialRecord', value, version: 0 };
}

function parseScramFields(fieldList: string): ReadonlyMap<string, string> {
  const fields = new Map<string, string>();
  for (const field of fieldList.split(',')) {
    const [, key, quotedValue, unquotedValue] =
      /^([^=]*)=(?:"([\s\S]*)"|([\s\S]*))$/.exec(field) ?? [];
    if (key === undefined) {
      throw new Error('a part of --add-scram has no equals sign; a password cannot have a comma');
    }
    if (!SCRAM_FIELD_NAMES.has(key)) throw new Error(`Unknown SCRAM configurations: ${key}`);
    fields.set(key, quotedValue ?? unquotedValue ?? '');
  }
  return fields;
}

function resolveSaltedPassword(
  fields: ReadonlyMap<string, string>,
  salt: Buffer,
  iterations: number,
  { hash, keyLengthBytes }: Mechanism,
): Buffer {
  const password = fields.get('password');
  if (password !== undefined) return pbkdf2Sync(password, salt, iterations, keyLengthBytes, hash);

  const givenSaltedPassword = parseBase64Field('saltedpassword', fields.get('saltedpassword'));
  if (givenSaltedPassword === undefined) {
    throw new Error("You must supply one of 'password' or 'saltedpassword' to add-scram");
  }
  if (!fields.has('salt')) {
    throw new Error("You must supply 'salt' with 'saltedpassword' to add-scram");
  }
  return givenSaltedPassword;
}

function parseIterations(text: string | undefined, mechanism: string): number {
  if (text === undefined) return MIN_ITERATIONS;
  if (!/^[+-]?\d+$/.test(text)) throw new Error(`Failed to parse iterations count: ${text}`);

  const iterations = Number(text);
  if (iterations >= MIN_ITERATIONS && iterations <= MAX_ITERATIONS) return iterations;

  const requirement = iterations < MIN_ITERATIONS ? `>= ${MIN_ITERATIONS}` : `<= ${MAX_ITERATIONS}`;
  throw new Error(`The 'iterations' value must be ${requirement} for add-scram using ${mechanism}`);
}

function parseBase64Field(name: string, text: string | undefined): Buffer | undefined {
  if (text === undefined) return undefined;
  if (!BASE64_PATTERN.test(text)) throw new Error(`the ${name} of --add-scram is not in base64`);
  return Buffer.from(text, 'base64');
}
