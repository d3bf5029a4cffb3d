/**
 * Decides whose start scripts read a set-up. Each image ignores some variables of the others.
 * Blumfeld applies those as an extension, unless it knows which image it replaces.
 */
import type { Environment } from '../../basics/environment.ts';
import { pluralize } from '../../basics/plural.ts';

export type KafkaImage = 'apache' | 'confluent' | 'bitnami';

export interface ImageRules {
  /** False for the scripts of Apache Kafka and Confluent, which read variables in the same way. */
  readonly isBitnami: boolean;
  /** False for Bitnami's scripts if a properties file is mounted. */
  readonly readsVariables: boolean;
  /** Whether a login without a password gets that of Bitnami's image. */
  readonly hasDefaultPasswords: boolean;
  /** True if the image is only a guess. */
  readonly allowsExtensions: boolean;
}

/** Other variables with `CFG_` also occur in files for the other images, by mistake. */
const NODE_VARIABLE_SUFFIXES = [
  'ADVERTISED_LISTENERS',
  'CONTROLLER_LISTENER_NAMES',
  'LISTENERS',
  'LISTENER_SECURITY_PROTOCOL_MAP',
  'PROCESS_ROLES',
  'ZOOKEEPER_CONNECT',
];

const BITNAMI_PATH_PATTERN = /^(?:\/opt)?\/bitnami\//;

export function selectImageRules(
  environment: Environment,
  propertiesFile?: string,
  knownImage?: KafkaImage,
): ImageRules {
  const hasBitnamiFile = BITNAMI_PATH_PATTERN.test(propertiesFile ?? '');
  const isBitnami =
    knownImage === undefined
      ? hasBitnamiFile || hasBitnamiNodeVariables(environment)
      : knownImage === 'bitnami';

  return {
    isBitnami,
    readsVariables: !(isBitnami && hasBitnamiFile),
    hasDefaultPasswords:
      isBitnami &&
      propertiesFile === undefined &&
      (knownImage !== undefined || hasBitnamiListeners(environment)),
    allowsExtensions: knownImage === undefined,
  };
}

/** Beside a set-up that is complete without `CFG_`, fewer variables with it are leftovers. */
function hasBitnamiNodeVariables(environment: Environment): boolean {
  const countVariables = (prefix: string): number =>
    NODE_VARIABLE_SUFFIXES.filter((suffix) => environment[prefix + suffix]).length;

  const hasOwnMode = environment['KAFKA_PROCESS_ROLES'] || environment['KAFKA_ZOOKEEPER_CONNECT'];
  return countVariables('KAFKA_CFG_') >= (hasOwnMode ? countVariables('KAFKA_') : 1);
}

/** Without `listeners`, the listeners follow from `advertised.listeners`. */
function hasBitnamiListeners(environment: Environment): boolean {
  const decidingVariable = [
    'KAFKA_LISTENERS',
    'KAFKA_CFG_LISTENERS',
    'KAFKA_ADVERTISED_LISTENERS',
    'KAFKA_CFG_ADVERTISED_LISTENERS',
  ].find((name) => environment[name]?.trim());
  return decidingVariable?.startsWith('KAFKA_CFG_') === true;
}

/** The warning about variables and files that apply although the image ignores them, if any. */
export function describeExtensions(names: readonly string[], rules: ImageRules): string[] {
  if (names.length === 0) return [];
  return [
    `Apache Kafka would not admit the clients that depend on ${names.join(', ')}, since ${explainIgnoring(names, rules)} (docs/reference/security.md#extensions)`,
  ];
}

export function describeIgnoredVariables(names: readonly string[], rules: ImageRules): string[] {
  if (names.length === 0) return [];
  return [`without effect: ${names.join(', ')}, since ${explainIgnoring(names, rules)}`];
}

function explainIgnoring(names: readonly string[], rules: ImageRules): string {
  const subject = rules.isBitnami
    ? "Bitnami's image ignores"
    : 'the images of Apache Kafka and Confluent ignore';
  const condition = rules.readsVariables ? 'in this set-up' : 'beside a mounted server.properties';
  return `${subject} ${pluralize(names.length, 'it', 'them')} ${condition}`;
}

const CLUSTER_ID_VARIABLES = ['CLUSTER_ID', 'KAFKA_CLUSTER_ID', 'KAFKA_KRAFT_CLUSTER_ID'];

/** Only Bitnami's variables for it have the prefix. */
export const readClusterId = (environment: Environment, rules: ImageRules): string | undefined =>
  CLUSTER_ID_VARIABLES.filter(
    (name) => rules.allowsExtensions || name.startsWith('KAFKA_') === rules.isBitnami,
  )
    .map((name) => environment[name])
    .find(Boolean);
