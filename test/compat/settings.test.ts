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
});
