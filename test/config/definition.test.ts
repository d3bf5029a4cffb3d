import { expect } from 'chai';
import {
  ORDERED_CLIENT_METRICS_CONFIGS,
  type ConfigDefinitionsByName,
  ORDERED_GROUP_CONFIGS,
  ORDERED_TOPIC_CONFIGS,
} from '../../src/config/definition.ts';
import { CLIENT_METRICS_CONFIGS, type ConfigFact, GROUP_CONFIGS, TOPIC_CONFIGS } from '../../src/wire/generated/configs.ts';

const DEFINITIONS: readonly [string, ConfigDefinitionsByName, readonly ConfigFact[]][] = [
  ['topics', ORDERED_TOPIC_CONFIGS, TOPIC_CONFIGS],
  ['groups', ORDERED_GROUP_CONFIGS, GROUP_CONFIGS],
  ['client metrics', ORDERED_CLIENT_METRICS_CONFIGS, CLIENT_METRICS_CONFIGS],
];

describe('the order in which Kafka defines configs', () => {
  for (const [what, definition, facts] of DEFINITIONS) {
    it(`includes every config of ${what}`, () => {
      expect([...definition.keys()].toSorted()).to.deep.equal(facts.map(({ name }) => name).toSorted());
    });
  }
});
