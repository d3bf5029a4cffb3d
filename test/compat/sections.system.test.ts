/** Tests how a part of the benchmarks updates a report. */
import { expect } from 'chai';
import { withSections } from '../../compat/bench/sections.ts';

describe('a report of the benchmarks', () => {
  it('keeps the sections that a run has not measured, in their order', () => {
    const report = '# A\n\nold\n\n## B\n\nkept\n\n## C\n\nold\n';
    expect(withSections(report, ['# A\n\nnew\n\n## C\n\nnew\n'])).to.equal(report.replaceAll('old', 'new'));
  });

  it('gets the sections that it lacks', () => {
    expect(withSections('', ['# A\n', '## B'])).to.equal('# A\n\n## B\n');
  });
});
