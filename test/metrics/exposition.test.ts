import { expect } from 'chai';
import { MetricsExposition, negotiateFormat, formatLabels } from '../../src/metrics/exposition.ts';
import { mergeScrapes } from '../../src/metrics/merging.ts';
import { samplesOf } from '../support/scraped.ts';

const GAUGE = { name: 'a_gauge', type: 'gauge', help: 'A "help"\nof two lines' } as const;

describe('the exposition of metrics for Prometheus', () => {
  it('escapes any text in a label', () => {
    const to = new MetricsExposition();
    const text = 'a "b"\\\n{c="d"} é';
    to.add(GAUGE, 1, formatLabels({ text }));
    expect(samplesOf([...to.render('text')].join(''))).to.deep.equal([{ name: 'a_gauge', labels: { text }, value: 1 }]);
  });

  it('groups samples by metric, and writes infinity and NaN', () => {
    const to = new MetricsExposition();
    to.add(GAUGE, Number.POSITIVE_INFINITY, formatLabels({ i: 1 }));
    to.add({ name: 'a_total', type: 'counter', help: 'Another' }, 1e21);
    to.add(GAUGE, Number.NaN, formatLabels({ i: 2 }));
    to.add(GAUGE, undefined, formatLabels({ i: 3 }));
    expect([...to.render('text')].join('')).to.equal(
      '# HELP a_gauge A "help"\\nof two lines\n# TYPE a_gauge gauge\na_gauge{i="1"} +Inf\na_gauge{i="2"} NaN\n' +
        '# HELP a_total Another\n# TYPE a_total counter\na_total 1e+21\n',
    );
  });

  it('is sent in pieces of whole lines, even for several brokers', () => {
    const to = new MetricsExposition();
    const count = 5000;
    for (let i = 0; i < count; i++) to.add(GAUGE, i, formatLabels({ i }));
    to.add({ name: 'b', type: 'gauge', help: 'Another' }, 1);
    const scrape = () => ({ contentType: '', chunks: to.render('openMetrics') });
    const one = [...scrape().chunks];
    expect(one.length).to.be.above(3);
    expect(one.every((piece) => piece.endsWith('\n') && piece.length < 40_000)).to.equal(true);
    const both = [...mergeScrapes([scrape(), scrape()], [7, 8]).chunks];
    expect(both.pop()).to.equal('# EOF\n');
    expect(both.filter((piece) => piece.startsWith('#'))).to.have.length(2);
    const samples = samplesOf(both.join(''));
    expect(samples.filter(({ name, labels }) => name === 'a_gauge' && labels['broker'] === '8')).to.have.length(count);
    expect(samples).to.have.length(2 * count + 2);
  });

  it('has the format that the client prefers', () => {
    expect(negotiateFormat(undefined)).to.equal('text');
    expect(negotiateFormat('*/*')).to.equal('text');
    expect(negotiateFormat('text/plain;version=0.0.4;q=0.9, application/openmetrics-text;q=0.5')).to.equal('text');
    expect(negotiateFormat('application/openmetrics-text; version=1.0.0,text/plain;version=0.0.4;q=0.5,*/*;q=0.1')).to.equal(
      'openMetrics',
    );
  });
});
