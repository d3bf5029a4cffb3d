/**
 * The GUID of a schema: an MD5 hash of its content, written as a UUID. Equal content has the same
 * GUID in every registry.
 */
import { createHash, type Hash } from 'node:crypto';
import type { SchemaContent, SchemaMetadata, Rule, RuleSet } from './entities.ts';

/**
 * Hashed before the metadata and the rule set, so that an empty one gives another hash than a
 * missing one.
 */
const PRESENCE_MARKER = Buffer.of(1);

export function hashSchemaContent({
  schema,
  references,
  metadata,
  ruleSet,
}: Omit<SchemaContent, 'schemaType'>): Buffer {
  const hash = createHash('md5').update(schema);
  for (const { name, subject, version } of references) {
    const bytes = Buffer.alloc(4);
    bytes.writeInt32BE(version);
    hash.update(name).update(subject).update(bytes);
  }

  if (metadata !== undefined) addMetadata(hash.update(PRESENCE_MARKER), metadata);
  if (ruleSet !== undefined) addRules(hash.update(PRESENCE_MARKER), ruleSet);
  return hash.digest();
}

function addMetadata(
  hash: Hash,
  { tags = {}, properties = {}, sensitive = [] }: SchemaMetadata,
): void {
  for (const [name, values] of Object.entries(tags)) hash.update(name + values.join(''));
  for (const [name, value] of Object.entries(properties)) hash.update(name + value);
  hash.update(sensitive.join(''));
}

function addRules(
  hash: Hash,
  { migrationRules = [], domainRules = [], encodingRules = [], enableAt = '' }: RuleSet,
): void {
  for (const rule of [...migrationRules, ...domainRules, ...encodingRules]) addRule(hash, rule);
  hash.update(enableAt);
}

function addRule(hash: Hash, rule: Rule): void {
  const {
    name,
    doc = '',
    kind,
    mode,
    type = '',
    tags = [],
    params = {},
    expr = '',
    onSuccess = '',
    onFailure = '',
  } = rule;

  hash.update(name + doc + kind + mode + type + tags.join(''));
  hash.update(Object.entries(params).flat().join('') + expr + onSuccess + onFailure);
  if (rule.disabled) hash.update(PRESENCE_MARKER);
}

export function formatGuid(hash: Buffer): string {
  const text = hash.toString('hex');
  return [
    text.slice(0, 8),
    text.slice(8, 12),
    text.slice(12, 16),
    text.slice(16, 20),
    text.slice(20),
  ].join('-');
}
