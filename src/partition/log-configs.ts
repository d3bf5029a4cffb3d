/** The log configs of each topic. Topics with equal configs share one object, because there may be thousands of them. */
import { getOrAdd } from '../basics/map-entries.ts';
import type { LogConfig } from '../log/log-config.ts';
import type { MetadataImage } from '../machine/metadata/image.ts';
import { ConfigResourceType } from '../wire/config-resource.ts';

/** Reads the effective config of a topic, from the current image or from the later image `ahead`. */
export type ReadLogConfig = (topic: string, ahead?: MetadataImage) => LogConfig;

export class LogConfigs {
  readonly #read: ReadLogConfig;
  readonly #byTopic = new Map<string, LogConfig>();
  readonly #distinct = new Map<string, LogConfig>();

  constructor(read: ReadLogConfig) {
    this.#read = read;
  }

  of(topic: string): LogConfig {
    const known = this.#byTopic.get(topic);
    if (known !== undefined) return known;
    const config = this.#shared(this.#read(topic));
    this.#byTopic.set(topic, config);
    return config;
  }

  /** Most new topics have no configs and share one object, since reading all configs takes longer than creating a log. */
  ofNewTopics(ahead: MetadataImage): (topic: string) => LogConfig {
    let common: LogConfig | undefined;
    return (topic) => {
      const hasOwn = ahead.configsOf(ConfigResourceType.TOPIC, topic).size > 0;
      if (hasOwn) return this.#shared(this.#read(topic, ahead));
      common ??= this.#shared(this.#read(topic, ahead));
      return common;
    };
  }

  forget(topic: string): void {
    this.#byTopic.delete(topic);
  }

  /** Called when configs have changed. `topic` is undefined if the defaults of all topics have changed. */
  changed(topic: string | undefined): void {
    if (topic === undefined) this.#byTopic.clear();
    else this.#byTopic.delete(topic);
    this.#distinct.clear();
  }

  #shared(read: LogConfig): LogConfig {
    const contents = JSON.stringify(read);
    return getOrAdd(this.#distinct, contents, () => read);
  }
}
