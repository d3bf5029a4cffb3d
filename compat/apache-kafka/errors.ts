/** Compares the tables that are generated from `protocol/errors.json` with the errors of Apache Kafka's client. */
import { ERROR_TEXTS } from '../../src/wire/generated/error-texts.ts';
import { ERROR_NAMES, ErrorCode } from '../../src/wire/generated/errors.ts';
import { JAVA_EXCEPTIONS } from '../../src/wire/generated/java-exceptions.ts';
import { RETRIABLE_ERRORS } from '../../src/wire/generated/retriable-errors.ts';
import { Checks } from '../checks.ts';
import { jarsOf, java } from './java.ts';

const jars = jarsOf('broker');
const { code: exitCode, stdout, stderr } = await java(jars, 'compat/apache-kafka/ErrorTable.java', []);
if (exitCode !== 0) throw new Error(stderr);

const theirs = stdout.toString().trim().split(/\r?\n/);
const ours = [...ERROR_NAMES]
  .filter(([code]) => code !== ErrorCode.NONE)
  .map(([code, name]) => [code, name, RETRIABLE_ERRORS.has(code), JAVA_EXCEPTIONS.get(code), ERROR_TEXTS.get(code)].join('\t'));
const different = [
  ...theirs.filter((line) => !ours.includes(line)).map((line) => `Apache Kafka: ${line}`),
  ...ours.filter((line) => !theirs.includes(line)).map((line) => `Blumfeld:     ${line}`),
];

const checks = new Checks();
checks.check(`${theirs.length} errors`, different.length === 0 ? undefined : different.join('\n'));
checks.end();
