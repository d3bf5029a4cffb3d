import assert from 'node:assert/strict';
import { DEFAULT_LOG_CONFIG } from '../../src/log/log-config.ts';
import type { MetadataImage } from '../../src/machine/metadata/image.ts';
import { LogConfigCache } from '../../src/partition/log-configs.ts';

describe('Log configs', () => {
  let readTopics: string[];
  let configs: LogConfigCache;

  beforeEach(() => {
    readTopics = [];
    configs = new LogConfigCache((topic) => {
      readTopics.push(topic);
      return { ...DEFAULT_LOG_CONFIG };
    });
  });

  it('are shared, and read again only after a change of their topic or of the defaults', () => {
    assert.equal(configs.get('a'), configs.get('b'));
    for (const changed of ['b', undefined]) {
      configs.invalidate(changed);
      for (const topic of ['a', 'b']) configs.get(topic);
    }
    assert.deepEqual(readTopics, ['a', 'b', 'b', 'a', 'b']);
  });

  it('are read once for all new topics without configs', () => {
    const configsOf = (_type: number, topic: string) => new Map(topic === 'own' ? [['retention.ms', '1']] : []);
    const configOf = configs.createNewTopicLookup({ configsOf } as unknown as MetadataImage);
    for (const topic of ['a', 'own', 'b']) configOf(topic);
    assert.deepEqual(readTopics, ['a', 'own']);
  });
});
