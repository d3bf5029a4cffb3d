/** Finds the login modules of a broker's listeners in a JAAS file. */
import { SettingsError } from '../../config/settings-error.ts';
import {
  expandSystemProperties,
  type JaasModule,
  type JaasSections,
  parseJaasSections,
} from '../../security/jaas.ts';
import { JAAS_FILE_PROPERTY, type SystemProperties } from '../../security/java-options.ts';
import { LOGIN_MODULES, selectLoginModule } from '../../security/login-modules.ts';
import { withJavaProperties } from '../../world/node/node-java-properties.ts';
import type { ImageVariables } from './image-variables.ts';

export interface JaasFile {
  readonly path: string;
  /**
   * Returns the login module for this listener and mechanism; undefined if the file has none.
   * Throws SettingsError.
   */
  findModule(listener: string, mechanism: string): JaasModule | undefined;
  /**
   * Throws SettingsError if the file has no section for the listener. Call it for a mechanism that
   * has no other source of users.
   */
  requireSection(listener: string, mechanism: string): void;
}

/**
 * The Java system properties that describe the user in the images of Apache Kafka and Confluent. If
 * the image is known to be one of these two, `${user.name}` and `${user.home}` in a JAAS file
 * expand to these values and not to this machine's.
 */
const IMAGE_USER_PROPERTIES = [
  ['user.name', 'appuser'],
  ['user.home', '/home/appuser'],
] as const;

/** As in Java, the file is read lazily, when a listener first needs it. */
export function openJaasFile(
  path: string,
  systemProperties: SystemProperties,
  variables: ImageVariables,
): JaasFile {
  const { allowsExtensions, isBitnami } = variables.rules;
  const imageProperties = allowsExtensions || isBitnami ? [] : IMAGE_USER_PROPERTIES;
  const properties = withJavaProperties(new Map([...imageProperties, ...systemProperties]));

  let cachedSections: JaasSections | undefined;
  const getSections = (): JaasSections =>
    (cachedSections ??= parseJaasSections(
      variables.readFile(path, `KAFKA_OPTS (${JAAS_FILE_PROPERTY})`),
      path,
    ));
  const findSection = (listener: string): readonly JaasModule[] | undefined =>
    getSections().get(`${listener}.KafkaServer`) ?? getSections().get('KafkaServer');

  return {
    path,
    findModule(listener, mechanism) {
      const modules = findSection(listener) ?? [];
      const module = selectLoginModule(mechanism, modules, `${path}, section KafkaServer`);
      if (module === undefined) return undefined;

      // Kafka's PLAIN looks for a user in all PlainLoginModules of the section, and takes the first
      // password. So their options are merged, and the first module wins.
      const isPlain = module.className === LOGIN_MODULES.PLAIN;
      const usedModules = isPlain
        ? modules.filter(({ className }) => className === module.className)
        : [module];
      const options = new Map(usedModules.toReversed().flatMap(({ options }) => [...options]));
      return expandSystemProperties({ ...module, options }, properties, path);
    },
    requireSection(listener, mechanism) {
      if (findSection(listener) !== undefined) return;

      const sectionNames = [...getSections().keys()].join(', ') || 'none';
      throw new SettingsError(
        `${path} (KAFKA_OPTS) has no section KafkaServer or ${listener}.KafkaServer, which ${mechanism} takes its users from; it has ${sectionNames}`,
      );
    },
  };
}
