/**
 * The keys of records in the topic `_schemas`. Compaction compares keys byte for byte, so the exact
 * text matters. Existing topics may also contain keys with the fields in another order, or with
 * spaces.
 */
import { createHash } from 'node:crypto';
import { omitUndefined, asInteger, isObject, asString } from '../json.ts';

export type RecordKey =
  | { readonly keytype: 'SCHEMA'; readonly subject: string; readonly version: number }
  /** Without a subject, the record applies to the default context. */
  | { readonly keytype: 'CONFIG' | 'MODE'; readonly subject?: string | undefined }
  | { readonly keytype: 'DELETE_SUBJECT' | 'CLEAR_SUBJECT'; readonly subject: string }
  | { readonly keytype: 'CONTEXT'; readonly context: string }
  | { readonly keytype: 'NOOP' };

/** All contexts belong to this tenant. Other tenants exist only in Confluent Cloud. */
const TENANT = 'default';

/**
 * The key of the record that stores the highest assigned ids. It is a NOOP, whose value other
 * registries ignore. The space makes this key differ from the one of other NOOPs, so that
 * compaction keeps this record.
 */
export const HIGHEST_SCHEMA_IDS_RECORD_KEY = '{"keytype":"NOOP", "magic":0}';

/**
 * The key of the record that keeps a schema id valid after a test has reset the broker or restored
 * a snapshot. It is a NOOP, so other registries ignore the record. With the hash, compaction
 * replaces a record only by one with the same subjects.
 */
export function serializePreResetSchemaKey(id: number, subjects: readonly string[]): string {
  const [subject] = subjects;
  const subjectsHash =
    subjects.length > 1 ? createHash('md5').update(subjects.join('\n')).digest('hex') : undefined;
  return JSON.stringify({ keytype: 'NOOP', subject, magic: 0, formerId: id, subjectsHash });
}

/**
 * The key of the NOOP record which marks that a subject has been copied completely for a topic that
 * `--test-name` renames.
 */
export const serializeCopiedSubjectKey = (subject: string): string =>
  JSON.stringify({ keytype: 'NOOP', subject, magic: 0, isCopied: true });

export function serializeRecordKey(key: RecordKey): string {
  switch (key.keytype) {
    case 'SCHEMA':
      return JSON.stringify({
        keytype: key.keytype,
        subject: key.subject,
        version: key.version,
        magic: 1,
      });
    case 'CONTEXT':
      return JSON.stringify({
        keytype: key.keytype,
        tenant: TENANT,
        context: key.context,
        magic: 0,
      });
    case 'NOOP':
      return JSON.stringify({ keytype: key.keytype, magic: 0 });
    default:
      return JSON.stringify(
        omitUndefined({ keytype: key.keytype, subject: key.subject, magic: 0 }),
      );
  }
}

/**
 * Parses the JSON of a key. Returns undefined if it is malformed, or has a `keytype` that this
 * registry does not use.
 */
export function parseRecordKey(value: unknown): RecordKey | undefined {
  if (!isObject(value)) return undefined;
  const { keytype } = value;
  const subject = asString(value['subject']);

  switch (keytype) {
    case 'SCHEMA': {
      const version = asInteger(value['version']);
      if (subject === undefined || version === undefined) return undefined;
      return { keytype, subject, version };
    }
    case 'CONFIG':
    case 'MODE':
      return { keytype, subject: subject === '' ? undefined : subject };
    case 'DELETE_SUBJECT':
    case 'CLEAR_SUBJECT':
      return subject === undefined ? undefined : { keytype, subject };
    case 'CONTEXT': {
      const context = asString(value['context']);
      return context === undefined ? undefined : { keytype, context };
    }
    case 'NOOP':
      return { keytype };
    default:
      return undefined;
  }
}
