/** The names under which `make image` loads the image. */
import { RELEASE } from '../../src/wire/generated/release.ts';

export const NAME = 'blumfeld:latest';
/**
 * Testcontainers modules compare the tag with versions of Confluent's image. So the tag is the version of the Confluent image
 * that contains the same release of Apache Kafka. For example, Confluent 8.4 contains Apache Kafka 4.4.
 */
export const NAME_WITH_VERSION = `blumfeld:${RELEASE.replace(/^\d+/, (major) => String(Number(major) + 4))}.0`;
