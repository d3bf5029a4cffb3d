/** The values that the registry stores and returns, with the names of Confluent's registry. */
import type { SchemaType } from './formats/format.ts';

/** The largest number of schemas that a schema may refer to, directly or indirectly. */
export const MAX_REFERENCES = 500;

export interface Reference {
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

export interface Metadata {
  readonly tags?: Readonly<Record<string, readonly string[]>>;
  readonly properties?: Readonly<Record<string, string>>;
  readonly sensitive?: readonly string[];
}

export interface Rule {
  readonly name: string;
  readonly doc?: string;
  readonly kind: string;
  readonly mode: string;
  readonly type?: string;
  readonly tags?: readonly string[];
  readonly params?: Readonly<Record<string, string>>;
  readonly expr?: string;
  readonly onSuccess?: string;
  readonly onFailure?: string;
  readonly disabled: boolean;
}

export interface RuleSet {
  readonly migrationRules?: readonly Rule[];
  readonly domainRules?: readonly Rule[];
  readonly encodingRules?: readonly Rule[];
  readonly enableAt?: string;
}

/** The parts that identify a schema. Within a context, equal content has the same id. */
export interface Content {
  readonly schemaType: SchemaType;
  readonly references: readonly Reference[];
  readonly metadata?: Metadata | undefined;
  readonly ruleSet?: RuleSet | undefined;
  readonly schema: string;
}

/** A schema as one version of a subject. */
export interface SchemaVersion extends Content {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  readonly guid: string;
  readonly timestamp: number;
  readonly isDeleted: boolean;
}

export const LEVELS = [
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
] as const;
export type Level = (typeof LEVELS)[number];

export const POLICIES = ['STRICT', 'LENIENT', 'LOGICAL'] as const;

export const MODES = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT', 'FORWARD'] as const;
export type Mode = (typeof MODES)[number];

export interface Config {
  readonly alias?: string;
  readonly aliasForDeks?: string;
  readonly normalize?: boolean;
  readonly validateFields?: boolean;
  readonly validateNewSchemas?: boolean;
  readonly validateRules?: boolean;
  readonly compatibilityLevel?: Level;
  readonly compatibilityPolicy?: (typeof POLICIES)[number];
  readonly compatibilityGroup?: string;
  readonly defaultMetadata?: Metadata;
  readonly overrideMetadata?: Metadata;
  readonly defaultRuleSet?: RuleSet;
  readonly overrideRuleSet?: RuleSet;
}
