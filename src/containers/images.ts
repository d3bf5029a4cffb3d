/**
 * The images whose containers Blumfeld replaces with its own broker or registry, and the release of
 * Apache Kafka in each tag.
 */
import { formatShellCommand } from '../basics/shell-command.ts';
import type { KafkaImage } from '../broker/settings/image-rules.ts';

export type ImageKind = 'broker' | 'registry' | 'zookeeper';

const IMAGES_BY_FAMILY = {
  apache: ['apache/kafka', 'apache/kafka-native'],
  bitnami: ['bitnami/kafka', 'bitnamilegacy/kafka'],
  confluent: ['confluentinc/cp-kafka'],
  'confluent-local': ['confluentinc/confluent-local'],
};

type ImageFamily = keyof typeof IMAGES_BY_FAMILY;

const APACHE_IMAGES = [...IMAGES_BY_FAMILY.apache, ...IMAGES_BY_FAMILY.bitnami];
const CONFLUENT_IMAGES = [...IMAGES_BY_FAMILY.confluent, ...IMAGES_BY_FAMILY['confluent-local']];
const REGISTRY_IMAGES = ['confluentinc/cp-schema-registry'];
/**
 * `zookeeper` matches with any prefix, so it also covers the images of Bitnami, Debezium and
 * others.
 */
const ZOOKEEPER_IMAGES = ['zookeeper', 'confluentinc/cp-zookeeper'];

/**
 * These two images have more than a broker, such as a REST API or further scripts. So the real
 * engine runs them, if there is one.
 */
const CONFLUENT_SERVER_IMAGE = 'confluentinc/cp-server';
const WURSTMEISTER_IMAGE = 'wurstmeister/kafka';

const OTHER_BROKER_PATTERN = /(?:^|\/)(?:redpanda|blumfeld|cp-server|[\w-]*kafka(?:-native)?)$/;
const BROKER_VARIABLE_PATTERN = /^KAFKA_(?:CFG_)?(?:ADVERTISED_)?LISTENERS$/;

/** For each major version of Confluent Platform, the release of Apache Kafka in its version X.0. */
const KAFKA_BY_CONFLUENT_MAJOR = new Map([
  [3, { major: 0, minor: 8 }],
  [4, { major: 1, minor: 0 }],
  [5, { major: 2, minor: 0 }],
  [6, { major: 2, minor: 6 }],
  [7, { major: 3, minor: 0 }],
  [8, { major: 4, minor: 0 }],
]);

function parseImageName(image: string): { readonly repository: string; readonly tag: string } {
  const [name = '', digest] = image.split('@');
  const colonIndex = name.lastIndexOf(':');
  if (colonIndex <= name.lastIndexOf('/')) return { repository: name, tag: digest ?? 'latest' };
  return { repository: name.slice(0, colonIndex), tag: name.slice(colonIndex + 1) };
}

/**
 * Whether the image is one of `names`, with any tag. Compares only the end of the repository's
 * name, because a company's registry puts a prefix before it.
 */
function isOneOf(image: string, names: readonly string[]): boolean {
  const path = `/${parseImageName(image).repository}`;
  return names.some((name) => path.endsWith(`/${parseImageName(name).repository}`));
}

/**
 * Returns the image's family, whose images have the same start scripts; undefined for an unknown
 * image.
 */
export const findImageFamily = (image: string): ImageFamily | undefined =>
  (Object.keys(IMAGES_BY_FAMILY) as ImageFamily[]).find((family) =>
    isOneOf(image, IMAGES_BY_FAMILY[family]),
  );

/**
 * Which image's start scripts read the variables. Undefined for an unknown image, such as one from
 * `--testcontainers=IMAGE`.
 */
export function findImageScripts(image: string): KafkaImage | undefined {
  const family = findImageFamily(image);
  return family === 'confluent-local' ? 'confluent' : family;
}

export function findImageKind(
  image: string,
  furtherImages: readonly string[],
  hasEngine = false,
): ImageKind | undefined {
  if (isOneOf(image, REGISTRY_IMAGES)) return 'registry';
  const brokerImages = [...APACHE_IMAGES, ...CONFLUENT_IMAGES, ...furtherImages];
  if (isOneOf(image, brokerImages)) return 'broker';
  if (hasEngine) return undefined;

  if (isOneOf(image, [CONFLUENT_SERVER_IMAGE, WURSTMEISTER_IMAGE])) return 'broker';
  return isOneOf(image, ZOOKEEPER_IMAGES) ? 'zookeeper' : undefined;
}

export const looksLikeBroker = (image: string, variableNames: readonly string[]): boolean =>
  OTHER_BROKER_PATTERN.test(parseImageName(image).repository) ||
  variableNames.some((name) => BROKER_VARIABLE_PATTERN.test(name));

/**
 * Returns advice for a broker's image that Blumfeld does not replace and that no container engine
 * can run. Undefined if the image does not look like a broker's.
 */
export function findBrokerImageAdvice(image: string): string | undefined {
  if (isOneOf(image, ['redpanda'])) {
    return 'Blumfeld does not imitate Redpanda; use the Kafka module of Testcontainers, with apache/kafka, or that image in a Compose file';
  }
  if (!looksLikeBroker(image, [])) return undefined;
  return `If it takes the variables of Apache Kafka's image, write ${formatShellCommand(`--testcontainers=${parseImageName(image).repository}`)}`;
}

/**
 * Derives from the image's tag which Kafka release to imitate, as a value for the option `like`,
 * such as `kafka:3.9`. Undefined for the newest release, and with a warning for an unknown tag.
 */
export async function selectRelease(
  image: string,
  hasZooKeeper: boolean,
  warn: (message: string) => void,
  furtherImages: readonly string[] = [],
): Promise<string | undefined> {
  const { tag } = parseImageName(image);
  if (tag === 'latest') return undefined;

  const isOnlyNamedByUser = isOneOf(image, furtherImages) && findImageFamily(image) === undefined;
  const version = isOnlyNamedByUser ? '' : readKafkaVersion(image, tag);
  const candidates = hasZooKeeper ? [version] : [`${version}-kraft`, version];
  for (const release of candidates) {
    const name = await findImitatedName(release);
    if (name !== undefined) return name;
  }

  warn(
    `the tag of ${image} names no release that Blumfeld knows, so its broker behaves like the newest; select one with --like`,
  );
  return undefined;
}

/**
 * Returns Kafka's version for the tag. Empty if the tag has no version, or if the image's numbering
 * is unknown. Confluent's tags do not show the patch release.
 */
function readKafkaVersion(image: string, tag: string): string {
  // A tag such as 2.13-2.8.1 begins with the version of Scala.
  const kafkaTag = isOneOf(image, [WURSTMEISTER_IMAGE])
    ? tag.replace(/^2\.\d+-(?=\d+\.)/, '')
    : tag;
  const [version = '', major, minor] = /^(\d+)\.(\d+)(?:\.\d+)?/.exec(kafkaTag) ?? [];
  if (major === undefined) return '';
  if (isOneOf(image, [...APACHE_IMAGES, WURSTMEISTER_IMAGE])) return version;

  const first = KAFKA_BY_CONFLUENT_MAJOR.get(Number(major));
  const isOfConfluent = isOneOf(image, [...CONFLUENT_IMAGES, CONFLUENT_SERVER_IMAGE]);
  if (first === undefined || !isOfConfluent) return '';
  return `${first.major}.${first.minor + Number(minor)}`;
}

async function findImitatedName(release: string): Promise<string | undefined> {
  const { parseOlderRelease } = await import('../api/older/release.ts');
  try {
    return parseOlderRelease(release).name;
  } catch {
    return undefined;
  }
}
