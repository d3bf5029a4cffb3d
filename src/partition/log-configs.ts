/**
 * The log configs of each topic. Topics with equal configs share one object, because there may be
 * thousands of them.
 */
import type { LogConfig } from '../log/log-config.ts';
import type { MetadataImage } from '../machine/metadata/image.ts';
import { ConfigResourceType } from '../wire/config-resource.ts';

/**
 * Reads the effective config of a topic, from the current image or from the later image
 * `pendingImage`.
 */
export type LogConfigReader = (topic: string, pendingImage?: MetadataImage) => LogConfig;

export class LogConfigCache {
  readonly #readConfig: LogConfigReader;
  readonly #configsByTopic = new Map<string, LogConfig>();
  readonly #internedConfigs = new Map<string, LogConfig>();

  constructor(readConfig: LogConfigReader) {
    this.#readConfig = readConfig;
  }

  get(topic: string): LogConfig {
    const cachedConfig = this.#configsByTopic.get(topic);
    if (cachedConfig !== undefined) return cachedConfig;

    const config = this.#intern(this.#readConfig(topic));
    this.#configsByTopic.set(topic, config);
    return config;
  }

  /**
   * Returns a lookup for the topics that `pendingImage` creates. For topics without configs of
   * their own, which are most, it reads the defaults only once, since reading all configs takes
   * longer than creating a log.
   */
  createNewTopicLookup(pendingImage: MetadataImage): (topic: string) => LogConfig {
    let defaultConfig: LogConfig | undefined;
    return (topic) => {
      const hasOverrides = pendingImage.configsOf(ConfigResourceType.TOPIC, topic).size > 0;
      if (hasOverrides) return this.#intern(this.#readConfig(topic, pendingImage));

      defaultConfig ??= this.#intern(this.#readConfig(topic, pendingImage));
      return defaultConfig;
    };
  }

  evict(topic: string): void {
    this.#configsByTopic.delete(topic);
  }

  /**
   * Called when configs have changed. `topic` is undefined if the defaults of all topics have
   * changed.
   */
  invalidate(topic: string | undefined): void {
    if (topic === undefined) this.#configsByTopic.clear();
    else this.#configsByTopic.delete(topic);
    this.#internedConfigs.clear();
  }

  #intern(config: LogConfig): LogConfig {
    const serializedConfig = JSON.stringify(config);
    return this.#internedConfigs.getOrInsertComputed(serializedConfig, () => config);
  }
}
