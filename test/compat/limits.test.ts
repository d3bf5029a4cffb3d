/** compat/settings reaches each limit. No rule can tell a limit by its name, so every setting with an effect is classified. */
import { expect } from 'chai';
import { LIMITS } from '../../compat/settings/cases/limits/suite.ts';
import { BROKER_CONFIGS } from '../../src/wire/generated/configs.ts';

const withEffect = BROKER_CONFIGS.filter(({ effectIndex }) => effectIndex !== undefined).map(({ name }) => name);
const covered = LIMITS.clusters.flatMap(({ cases }) => cases).flatMap(({ covers }) => covers);
const exempt = LIMITS.exemptions.flatMap(({ settings }) => settings);

describe('The suite of limits', () => {
  it('has a case or a reason for each broker setting with an effect', () => {
    const unclassified = withEffect.filter((name) => !covered.includes(name) && !exempt.includes(name));
    expect(unclassified, 'add a case to compat/settings/cases/limits, or a reason to its exemptions.ts').to.deep.equal([]);
  });

  it('names only such settings, and no patterns that a new setting could match', () => {
    expect([...covered, ...exempt].filter((name) => !withEffect.includes(name))).to.deep.equal([]);
  });

  it('exempts no setting twice, and none that has a case', () => {
    expect(exempt.filter((name, index) => covered.includes(name) || exempt.indexOf(name) !== index)).to.deep.equal([]);
  });
});
