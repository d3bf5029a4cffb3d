/** Generates everything that is not a message: error codes, API versions of a release, configs and features. */
import { file, load } from './files.ts';

interface ErrorRow {
  code: number;
  name: string;
  retriable: boolean;
  exception: string | null;
  text: string | null;
  inResponses?: boolean;
}

export function generateErrors(): void {
  const errors = load<ErrorRow[]>('errors.json');
  file('errors.ts', [
    '/** Error codes of the protocol by name. */',
    'export const ErrorCode = {',
    ...errors.map((e) => `  ${e.name}: ${e.code},`),
    '} as const;',
    '',
    'export type ErrorName = keyof typeof ErrorCode;',
    'export type ErrorCode = (typeof ErrorCode)[ErrorName];',
    '',
    'export const ERROR_NAMES: ReadonlyMap<number, ErrorName> = new Map(',
    '  Object.entries(ErrorCode).map(([name, code]) => [code, name as ErrorName]),',
    ');',
    '',
  ]);
  file('retriable-errors.ts', [
    "/** The error codes after which Apache Kafka's Java client sends a request again. */",
    `export const RETRIABLE_ERRORS: ReadonlySet<number> = new Set([${errors.flatMap((e) => (e.retriable ? [e.code] : [])).join(', ')}]);`,
    '',
  ]);
  file('response-texts.ts', [
    "/** The default texts that Apache Kafka's brokers put into responses. */",
    'export const RESPONSE_TEXTS = {',
    ...errors.flatMap(({ name, text, inResponses }) => (inResponses === true ? [`  ${name}: ${JSON.stringify(text)},`] : [])),
    '} as const;',
    '',
  ]);
  // Separate files, because a broker does not need them.
  file('error-texts.ts', [
    "/** The message of the exception that Apache Kafka's Java client throws if a response contains only the error code. */",
    'export const ERROR_TEXTS: ReadonlyMap<number, string> = new Map([',
    ...errors.flatMap(({ code, text }) => (text === null ? [] : [`  [${code}, ${JSON.stringify(text)}],`])),
    ']);',
    '',
  ]);
  file('java-exceptions.ts', [
    "/** The class of the exception that Apache Kafka's Java client throws for each error code. */",
    'export const JAVA_EXCEPTIONS: ReadonlyMap<number, string> = new Map([',
    ...errors.flatMap(({ code, exception }) => (exception === null ? [] : [`  [${code}, '${javaClassOf(exception)}'],`])),
    ']);',
    '',
  ]);
}

const javaClassOf = (exception: string): string =>
  `org.apache.kafka.common.${exception === 'InvalidRecordException' ? '' : 'errors.'}${exception}`;

export interface Release {
  release: string;
  broker?: number[][];
  zkBroker?: number[][];
  earlierPatches?: Record<string, number[][]>;
  brokerRefuses?: number[][];
  brokerUnstable?: number[][];
  controller?: number[][];
  forwardable?: number[];
  clusterAction?: number[];
}

export function generateRelease(): void {
  const { releases } = load<{ releases: Release[] }>('releases.json');
  const latest = releases.at(-1);
  if (!latest) throw new Error('protocol/releases.json has no release');
  const row = ([key, min, max]: number[]): string => `  { key: ${key}, minVersion: ${min}, maxVersion: ${max} },`;
  file('release.ts', [
    '/** API versions of the newest release in protocol/releases.json. It advertises BROKER_REFUSES but refuses them. */',
    'export interface AdvertisedRange {',
    '  readonly key: number;',
    '  readonly minVersion: number;',
    '  readonly maxVersion: number;',
    '}',
    '',
    '/** The release of Apache Kafka that Blumfeld implements, as major.minor. */',
    `export const RELEASE = '${latest.release}';`,
    '',
    'export const BROKER_APIS: readonly AdvertisedRange[] = [',
    ...(latest.broker ?? []).map(row),
    '];',
    '',
    'export const CONTROLLER_APIS: readonly AdvertisedRange[] = [',
    ...(latest.controller ?? []).map(row),
    '];',
    '',
    '/** Keys of the APIs that a broker passes on to the controller. */',
    `export const FORWARDED_APIS: readonly number[] = ${JSON.stringify(latest.forwardable ?? [])};`,
    '',
    'export const BROKER_REFUSES: readonly AdvertisedRange[] = [',
    ...(latest.brokerRefuses ?? []).map(row),
    '];',
    '',
    '/** The keys of the APIs that brokers forward to the controller. */',
    `export const FORWARDABLE: ReadonlySet<number> = new Set(${JSON.stringify(latest.forwardable ?? [])});`,
    '',
  ]);
}

/** Emits configs and features as typed constants, so that the product does not need the JSON files. */
export function generateFacts(): void {
  const configs = load<Record<string, Record<string, unknown>[]>>('configs.json');

  // An idle broker would keep each text three times: in its source, as JSON, and parsed. Only DescribeConfigs needs the effects.
  const effects = [...new Set(Object.values(configs).flatMap((rows) => rows.flatMap(({ does }) => does ?? [])))];
  const toFact = ({ does, importance: _importance, ...fact }: Record<string, unknown>): object =>
    typeof does === 'string' ? { ...fact, effectIndex: effects.indexOf(does) } : fact;
  file('config-effects.ts', [`export const CONFIG_EFFECTS: readonly string[] = ${JSON.stringify(effects)};`, '']);

  file('configs.ts', [
    '/** One config. `broker` of a topic config lists its fallbacks: the first that is set applies, times `factor`. */',
    'export interface ConfigFact {',
    '  readonly name: string;',
    "  readonly type: 'BOOLEAN' | 'STRING' | 'INT' | 'SHORT' | 'LONG' | 'DOUBLE' | 'LIST' | 'CLASS' | 'PASSWORD';",
    '  readonly default?: string | null;',
    '  readonly required?: boolean;',
    '  /** The valid values, as the documentation of Apache Kafka writes them. */',
    '  readonly valid?: string;',
    '  /** The dynamic update mode. */',
    "  readonly update?: 'read-only' | 'per-broker' | 'cluster-wide';",
    '  readonly internal?: boolean;',
    '  readonly dynamicOnly?: boolean;',
    '  readonly sensitive?: boolean;',
    '  readonly broker?: string | readonly { readonly name: string; readonly factor?: number }[];',
    '  /** The place of its text in `CONFIG_EFFECTS`; undefined when it has no effect in this broker. */',
    '  readonly effectIndex?: number;',
    "  /** The default outside of production mode, if it is not Kafka's. */",
    '  readonly development?: string;',
    '  readonly [other: string]: unknown;',
    '}',
    '',
    '/** Type of each broker config, by name. */',
    'export interface BrokerConfigTypes {',
    ...(configs.broker ?? []).map(({ name, type }) => `  readonly '${String(name)}': '${String(type)}';`),
    '}',
    '',
    '// Each startup evaluates these constants, and V8 creates objects from JSON in half the time that literals take.',
    ...Object.entries(configs).map(([scope, rows]) => {
      const name = `${scope.replace(/(?<=[a-z])(?=[A-Z])/g, '_').toUpperCase()}_CONFIGS`;
      return `export const ${name}: readonly ConfigFact[] = /* @__PURE__ */ JSON.parse(${JSON.stringify(JSON.stringify(rows.map(toFact)))});`;
    }),
    '',
  ]);
  const features = load<Record<string, unknown>[]>('features.json');
  file('features.ts', [
    'export interface FeatureFact {',
    '  readonly name: string;',
    '  readonly min: number;',
    '  readonly max: number;',
    '  readonly default: number;',
    '  readonly latestUnstable: number;',
    '  readonly levels: readonly { readonly level: number; readonly name: string; readonly [other: string]: unknown }[];',
    '}',
    '',
    'export const FEATURES: readonly FeatureFact[] = [',
    ...features.map((row) => `  ${JSON.stringify(row)},`),
    '];',
    '',
  ]);
}
