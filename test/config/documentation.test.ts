import { expect } from 'chai';
import { buildConfigDocumentation } from '../../src/config/documentation.ts';
import { CLIENT_METRICS_CONFIGS, type ConfigFact, GROUP_CONFIGS, TOPIC_CONFIGS } from '../../src/wire/generated/configs.ts';

const withoutEffect = (facts: readonly ConfigFact[]): readonly string[] =>
  facts.filter((fact) => buildConfigDocumentation(fact).includes('does not act on it')).map(({ name }) => name);

describe('the documentation of configs', () => {
  it('denies an effect only for the topic configs of tiered storage and preallocation', () => {
    expect(withoutEffect(TOPIC_CONFIGS).filter((name) => !/^(?:local|remote)\./.test(name))).to.deep.equal(['preallocate']);
  });

  it('denies an effect only for the group configs whose broker config has none', () => {
    expect(withoutEffect(GROUP_CONFIGS)).to.deep.equal([
      'share.assignor.offload.enable',
      'streams.assignor.offload.enable',
      'streams.num.warmup.replicas',
    ]);
  });

  it('describes the effect of every config of client metrics', () => {
    expect(withoutEffect(CLIENT_METRICS_CONFIGS)).to.deep.equal([]);
  });

  it('describes a group config by the broker config that it overrides', () => {
    const timeout = GROUP_CONFIGS.filter(({ name }) => name === 'consumer.session.timeout.ms');
    expect(timeout.map(buildConfigDocumentation)).to.deep.equal([
      'The coordinator removes a member of a consumer group that sends no heartbeat for this long.',
    ]);
  });
});
