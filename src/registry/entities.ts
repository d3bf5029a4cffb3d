/**
 * The types of the schemas, rules and configs that the registry stores and returns. They are named
 * as in Confluent's registry.
 */
import type { SchemaType } from './formats/format.ts';

/** The largest number of schemas that a schema may refer to, directly or indirectly. */
export const MAX_REFERENCES = 500;

export interface SchemaReference {
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

export interface SchemaMetadata {
  readonly tags?: Readonly<Record<string, readonly string[]>>;
  readonly properties?: Readonly<Record<string, string>>;
  /** The names of the properties whose values are sensitive. */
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
  /** The expression that clients evaluate. */
  readonly expr?: string;
  readonly onSuccess?: string;
  readonly onFailure?: string;
  readonly disabled: boolean;
}

export interface RuleSet {
  readonly migrationRules?: readonly Rule[];
  readonly domainRules?: readonly Rule[];
  readonly encodingRules?: readonly Rule[];
  /** Where the rules are executed, such as in clients or in a gateway. */
  readonly enableAt?: string;
}

/** The parts that identify a schema. Within a context, equal content has the same id. */
export interface SchemaContent {
  readonly schemaType: SchemaType;
  readonly references: readonly SchemaReference[];
  readonly metadata?: SchemaMetadata | undefined;
  readonly ruleSet?: RuleSet | undefined;
  readonly schema: string;
}

/** A schema as one version of a subject. */
export interface SchemaVersion extends SchemaContent {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  readonly guid: string;
  readonly timestamp: number;
  readonly isDeleted: boolean;
}

export const COMPATIBILITY_LEVELS = [
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
] as const;

export type CompatibilityLevel = (typeof COMPATIBILITY_LEVELS)[number];

export const COMPATIBILITY_POLICIES = ['STRICT', 'LENIENT', 'LOGICAL'] as const;

export const REGISTRY_MODES = [
  'READWRITE',
  'READONLY',
  'READONLY_OVERRIDE',
  'IMPORT',
  'FORWARD',
] as const;

export type RegistryMode = (typeof REGISTRY_MODES)[number];

export interface RegistryConfig {
  readonly alias?: string;
  /**
   * A setting of Confluent's registry: an alias of the subject for data encryption keys (DEKs).
   * This registry only stores and returns it.
   */
  readonly aliasForDeks?: string;
  readonly normalize?: boolean;
  readonly validateFields?: boolean;
  readonly validateNewSchemas?: boolean;
  readonly validateRules?: boolean;
  readonly compatibilityLevel?: CompatibilityLevel;
  readonly compatibilityPolicy?: (typeof COMPATIBILITY_POLICIES)[number];
  readonly compatibilityGroup?: string;
  readonly defaultMetadata?: SchemaMetadata;
  readonly overrideMetadata?: SchemaMetadata;
  readonly defaultRuleSet?: RuleSet;
  readonly overrideRuleSet?: RuleSet;
}
