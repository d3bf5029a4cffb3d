/** Runs the rules of the linter that older code still breaks. They are not in `.oxlintrc.json`, which allows no exceptions. */
import { execFileSync } from 'node:child_process';
import { expect } from 'chai';

/** The cases in older code. Lower this number when you remove some, and never raise it. */
const NESTED_CONDITIONALS = 111;

const LINTER = ['node_modules/oxlint/bin/oxlint', '--config=test/style.oxlintrc.json', '--format=unix'];
const IGNORED = ['src/wire/generated', 'test/fixtures', 'node_modules', '*.as.ts', '*.{js,mjs,cjs}'];
const FOLDERS = ['src', 'protocol', 'packaging', 'test', 'compat'];

describe('new code', () => {
  let findings: readonly string[];
  const foundBy = (rule: string): readonly string[] => findings.filter((line) => line.includes(`(${rule})`));

  before(() => {
    const ignored = IGNORED.map((pattern) => `--ignore-pattern=${pattern}`);
    findings = execFileSync(process.execPath, [...LINTER, ...ignored, ...FOLDERS], { encoding: 'utf8' }).split('\n');
  });

  it('has no nested conditional expressions', () => {
    const found = foundBy('no-nested-ternary');
    // No finding at all would mean that the linter has not applied the rule.
    expect(found.length, found.join('\n')).to.be.within(1, NESTED_CONDITIONALS);
  });

  it('has one declaration for each constant', () => {
    expect(foundBy('one-var')).to.deep.equal([]);
  });
});
