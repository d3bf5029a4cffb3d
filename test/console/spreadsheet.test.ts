import { expect } from 'chai';
import { parseCsvLine, formatCsvLine } from '../../src/cli/kafka-tools/reset-plan.ts';
import { formatCsvRows } from '../../src/console/messages/spreadsheet.ts';

describe('tables for spreadsheets', () => {
  for (const formula of ['=1+1', '+1+1', '-1+1', '@SUM(A1)', '\t=1', ' =1', '＝1+1', '=HYPERLINK("http://a","b")'])
    it(`mark ${JSON.stringify(formula)} as text`, () => {
      expect(formatCsvRows([[formula]])).to.match(/^"?'/);
    });

  it('keep numbers and words unchanged', () => {
    expect(formatCsvRows([['-17.5', 'plain', '']])).to.equal('-17.5,plain,\r\n');
  });

  it('quote cells with semicolons or tabs, at which some spreadsheets split', () => {
    expect(formatCsvRows([['a;=1+1', 'a\t=1+1']])).to.equal('"a;=1+1","a\t=1+1"\r\n');
  });

  it('escape control characters', () => {
    expect(formatCsvRows([['\0=1+1', 'a\u001bb\u202e']])).to.equal('\\u0000=1+1,a\\u001bb\\u202e\r\n');
  });

  it('have the same quotes in a plan of offsets, which stays readable', () => {
    const cells = ['a;=1+1', 'a\u001bb', 'orders', '0'];
    expect(formatCsvLine(cells)).to.equal('"a;=1+1","a\u001bb",orders,0\n');
    expect(parseCsvLine(formatCsvLine(cells))).to.deep.equal(cells);
  });

  it('quote cells with commas, quotes or line breaks', () => {
    expect(formatCsvRows([['a,b', 'say "hi"', 'one\ntwo', '=1,"2"']])).to.equal('"a,b","say ""hi""","one\ntwo","\'=1,""2"""\r\n');
  });
});
