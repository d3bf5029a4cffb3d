/**
 * Decides which container image's start scripts Blumfeld imitates when it reads variables and
 * mounted files. Each image ignores some variables of the others. Blumfeld applies those anyway,
 * which is called an extension, unless it knows which image it replaces.
 */
import type { Environment } from '../../basics/environment.ts';
import { pluralize } from '../../basics/plural.ts';

export type KafkaImage = 'apache' | 'confluent' | 'bitnami';

export interface ImageRules {
  /**
   * True for Bitnami's scripts. False for those of Apache Kafka and Confluent, which share one way
   * of reading variables.
   */
  readonly isBitnami: boolean;
  /**
   * Whether the scripts turn variables into settings. Bitnami's do not if a properties file is
   * mounted.
   */
  readonly readsVariables: boolean;
  /** Whether a login without a password gets the default password of Bitnami's image. */
  readonly hasDefaultPasswords: boolean;
  /**
   * Whether variables that the image ignores apply anyway. True if the image is only guessed from
   * the set-up.
   */
  readonly allowsExtensions: boolean;
}

/**
 * The variables that reveal a set-up for Bitnami's image if they begin with `KAFKA_CFG_`. Other
 * `KAFKA_CFG_` variables prove nothing, since they also occur by mistake in set-ups for other
 * images.
 */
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

/**
 * Whether the variables look like a set-up for Bitnami's image. One of `NODE_VARIABLE_SUFFIXES`
 * with the prefix `KAFKA_CFG_` is enough. If `KAFKA_PROCESS_ROLES` or `KAFKA_ZOOKEEPER_CONNECT` is
 * set, at least as many must have that prefix as have only `KAFKA_`; fewer count as leftovers of an
 * earlier set-up.
 */
function hasBitnamiNodeVariables(environment: Environment): boolean {
  const countVariables = (prefix: string): number =>
    NODE_VARIABLE_SUFFIXES.filter((suffix) => environment[prefix + suffix]).length;

  const hasOwnMode = environment['KAFKA_PROCESS_ROLES'] || environment['KAFKA_ZOOKEEPER_CONNECT'];
  return countVariables('KAFKA_CFG_') >= (hasOwnMode ? countVariables('KAFKA_') : 1);
}

/**
 * Whether a `KAFKA_CFG_` variable determines the listeners. The advertised listeners count if
 * `listeners` is not set, since it is then derived from them.
 */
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

/**
 * Reads the cluster id. Bitnami's image reads the variables that begin with `KAFKA_`, and the other
 * images read `CLUSTER_ID`. If the image is only guessed, all three count.
 */
export const readClusterId = (environment: Environment, rules: ImageRules): string | undefined =>
  CLUSTER_ID_VARIABLES.filter(
    (name) => rules.allowsExtensions || name.startsWith('KAFKA_') === rules.isBitnami,
  )
    .map((name) => environment[name])
    .find(Boolean);
