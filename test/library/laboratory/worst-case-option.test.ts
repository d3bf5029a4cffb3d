import { expect } from 'chai';
import { parseBrokerOptions } from '../../../src/library/options.ts';
import { formatDelayExclusion, parseDelaySelection } from '../../../src/lab/worst-case/selection.ts';
import { parseArguments } from '../../../src/cli/framework/arguments.ts';
import { describeArguments } from '../../../src/cli/start/described-command.ts';
import { START_COMMAND } from '../../../src/cli/start/start.ts';
import { resolveWorstCase } from '../../../src/library/description/broker-sources.ts';

function scaleOf(variable: string | undefined, ...args: string[]): number | string | undefined {
  const { values } = describeArguments('start', parseArguments('start', START_COMMAND, args), { BLUMFELD_WORST_CASE: variable });
  return resolveWorstCase(values);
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

  it('selects, excludes and adds delays by name', () => {
    const listDelays = (text: string) => [...parseDelaySelection(text).delays];
    expect(listDelays('leader,coordinators,-loading,+commit')).to.deep.equal(['leader', 'election', 'commit']);
    expect(listDelays('+fetch,-topics')).to.deep.equal([...listDelays('1').slice(1), 'fetch']);
    expect(listDelays('1')).to.have.length(11);

    expect(scaleOf(' "+Commit, -high_watermark 2x,"\r')).to.equal('2,-high-watermark,+commit');
    expect(['+leader', 'leader,-leader', '0,leader'].map((text) => scaleOf(text))).to.deep.equal([1, undefined, undefined]);
    expect(() => scaleOf('-coordinator')).to.throw('no delay is named "coordinator". Did you mean coordinators?');
    expect(() => parseBrokerOptions({ worstCase: 'slow' })).to.throw(/^worstCase slow is not valid.*topics, configs/);
  });

  it('has the syntax of the value of --worst-case', () => {
    expect(scaleOf('3,+fetch', '--worst-case=-coordinators', '--temporary')).to.equal('-coordinators');
    expect(scaleOf('0', '--worst-case=leader', '--worst-case-scale', '2')).to.equal('2,leader');
    expect(scaleOf('1', '--worst-case=false')).to.equal(undefined);
    expect(scaleOf('0', '--worst-case', 'server.properties')).to.equal(1);
    for (const text of ['-coordinators', '+commit', 'leader,offsets'])
      expect(() => scaleOf('0', '--worst-case', text)).to.throw(`write --worst-case=${text}`);
  });

  it('keeps the rest of a selection in an exclusion', () => {
    expect(formatDelayExclusion(true, 'loading')).to.equal('-coordinators');
    expect(formatDelayExclusion('2,-leader,+commit', 'offsets', 'commit')).to.equal('2,-leader,-offsets');
    expect(formatDelayExclusion('leader,offsets', 'leader')).to.equal('offsets');
    expect(formatDelayExclusion('leader', 'leader')).to.equal('0');
  });

  it('gives way to flags and options', () => {
    expect(scaleOf('0', '--worst-case')).to.equal(1);
    expect(scaleOf('maybe', '--worst-case', '--worst-case-scale', '3')).to.equal(3);
    expect(scaleOf('1', '--worst-case-scale', '0')).to.equal(undefined);

    const { BLUMFELD_WORST_CASE: formerText = '' } = process.env;
    process.env['BLUMFELD_WORST_CASE'] = '1';
    try {
      expect([{}, { worstCase: false }].map((options) => parseBrokerOptions(options).worstCase)).to.deep.equal([1, undefined]);
    } finally {
      process.env['BLUMFELD_WORST_CASE'] = formerText;
    }
  });
});
