/** A new setting needs a case in compat/settings, or a reason why it needs none. */
import { expect } from 'chai';
import { SUITES } from '../../compat/settings/all.ts';
import { listUncovered } from '../../compat/settings/case.ts';
import { describeConfigEffect } from '../../src/config/documentation.ts';
import { BROKER_CONFIGS } from '../../src/wire/generated/configs.ts';

const SETTINGS_WITH_EFFECT = BROKER_CONFIGS.filter((fact) => describeConfigEffect(fact) !== undefined);

describe('The suites of compat/settings', () => {
  it('change each dynamic setting', () => {
    const names = SETTINGS_WITH_EFFECT.filter(({ update }) => update !== 'read-only').map(({ name }) => name);
    expect(names).to.include('log.retention.ms');
    expect(listUncovered(names, SUITES.changes)).to.deep.equal([]);
  });

  // No rule can tell a limit by its name, so every setting is classified.
  describe('reach each limit', () => {
    const names = SETTINGS_WITH_EFFECT.map(({ name }) => name);
    const covered = SUITES.limits.clusters.flatMap(({ cases }) => cases).flatMap(({ covers }) => covers);
    const exempt = SUITES.limits.exemptions.flatMap(({ settings }) => settings);

    it('with a case or a reason for each setting', () => {
      const advice = 'add a case to compat/settings/cases/limits, or a reason to its exemptions.ts';
      expect(listUncovered(names, SUITES.limits), advice).to.deep.equal([]);
    });

    it('without unknown names, and without patterns that a new setting could match', () => {
      expect([...covered, ...exempt].filter((name) => !names.includes(name))).to.deep.equal([]);
    });

    it('without a reason for a setting that has a case, or another reason', () => {
      expect(exempt.filter((name, index) => covered.includes(name) || exempt.indexOf(name) !== index)).to.deep.equal([]);
    });
  });
});
