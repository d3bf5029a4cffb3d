import { expect } from 'chai';
import { resolveWorstCaseOption } from '../../../src/library/laboratory/worst-case-option.ts';
import { parseArguments } from '../../../src/cli/arguments.ts';
import { NODE_FLAGS, parseNodeOptions } from '../../../src/cli/start/options.ts';

function scaleOf(variable: string | undefined, ...args: string[]): number | undefined {
  const { values } = parseArguments('start', { usage: '', description: '', flags: NODE_FLAGS }, args);
  return parseNodeOptions(values, { BLUMFELD_WORST_CASE: variable }).worstCase;
}

describe('BLUMFELD_WORST_CASE', () => {
  it('is a switch or a factor', () => {
    for (const text of ['1', 'true', ' TRUE\r', '"yes"', 'on']) expect(scaleOf(text), text).to.equal(1);
    for (const text of [undefined, '', '0', 'False', 'off', "''"]) expect(scaleOf(text), text).to.equal(undefined);
    expect(['0.5', '.5', '2x', '10'].map((text) => scaleOf(text))).to.deep.equal([0.5, 0.5, 2, 10]);
  });

  it('refuses other values', () => {
    for (const text of ['11', '-1', '0,5', 'maybe'])
      expect(() => scaleOf(text)).to.throw(`BLUMFELD_WORST_CASE ${text} is not valid`);
  });

  it('gives way to flags and options', () => {
    expect(scaleOf('0', '--worst-case')).to.equal(1);
    expect(scaleOf('maybe', '--worst-case', '--worst-case-scale', '3')).to.equal(3);
    expect(scaleOf('1', '--worst-case-scale', '0')).to.equal(undefined);
    expect(resolveWorstCaseOption(false, { BLUMFELD_WORST_CASE: '1' })).to.deep.equal({});
  });
});
