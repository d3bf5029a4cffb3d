import { expect } from 'chai';
import { buildConfigDocumentation } from '../../src/config/documentation.ts';
import { BROKER_CONFIGS_BY_NAME } from '../../src/config/sources.ts';
import { TOPIC_CONFIGS_BY_NAME } from '../../src/config/topic-configs.ts';
import { getSettingHelp } from '../../src/console/settings/help.ts';
import { GROUP_CONFIGS } from '../../src/wire/generated/configs.ts';

describe('the help of a setting', () => {
  it('begins with what the setting does, also if only Apache Kafka acts on it', () => {
    const facts = [...TOPIC_CONFIGS_BY_NAME.values(), ...BROKER_CONFIGS_BY_NAME.values(), ...GROUP_CONFIGS];
    const helps = facts.map(
      (fact) => `${fact.name}: ${getSettingHelp({ name: fact.name, documentation: buildConfigDocumentation(fact) })}`,
    );
    expect(helps.filter((help) => /^\S+ (?:Type:|Only Apache Kafka)/.test(help))).to.deep.equal([]);
    expect(helps.find((help) => help.startsWith('local.retention.ms'))).to.match(/: Limits how long .* Only Apache Kafka acts/);
  });

  it('is the documentation of another broker, if that has one', () => {
    expect(getSettingHelp({ name: 'preallocate', documentation: 'Its own words.' })).to.equal('Its own words.');
  });
});
