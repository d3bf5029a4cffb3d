/** Turns the samples of a run into the rows of a table, and into the sentences below it. */
import type { Aim } from './aims.ts';
import type { Benched } from './brokers.ts';
import { spread, verdict } from './report.ts';
import { median, type Run, type Sample } from './samples.ts';

/** If other processes have used a larger fraction of the CPU time, the result is not reliable. */
const OTHERS_MOST = 0.15;
/** Smaller differences between kfake and Blumfeld count as none. */
const LEAST_LEAD = 1.05;
/** The figure of a load without a single result. */
const NO_FIGURE = '–';

interface Row {
  readonly load: string;
  readonly figure: string;
  readonly samples: readonly Sample[];
}

function rowsOf(run: Run): Row[] {
  return run.loads.flatMap((load) => {
    const samples = run.samples.filter((one) => one.load === load);
    const names = [...new Set(samples.flatMap(({ figures }) => Object.keys(figures)))];
    return (names.length === 0 ? [NO_FIGURE] : names).map((figure) => ({ load, figure, samples }));
  });
}

const isRate = ({ figure }: Row): boolean => /^(?:rate|fraction)/.test(figure);
const samplesOf = ({ samples }: Row, name: Benched): Sample[] => samples.filter(({ broker }) => broker === name);
const valuesOf = (row: Row, name: Benched): number[] => samplesOf(row, name).flatMap(({ figures }) => figures[row.figure] ?? []);
const failuresOf = (row: Row, name: Benched): number =>
  samplesOf(row, name).filter(({ failure }) => failure !== undefined).length;
const noteOf = (row: Row, name: Benched): string | undefined => samplesOf(row, name).find(({ note }) => note !== undefined)?.note;

/** Returns the value that is compared. There is none if a run has failed, or had another load. */
function valueOf(row: Row, name: Benched): number | undefined {
  return failuresOf(row, name) > 0 || noteOf(row, name) !== undefined ? undefined : median(valuesOf(row, name));
}

const divided = (above: number | undefined, below: number | undefined): number | undefined =>
  above === undefined || below === undefined || below === 0 ? undefined : above / below;

const ratioOf = (row: Row, name: Benched): number | undefined => divided(valueOf(row, name), valueOf(row, 'Apache Kafka'));

function cell(row: Row, name: Benched): string {
  const values = valuesOf(row, name);
  const failures = failuresOf(row, name);
  if (failures > 0) return values.length === 0 ? 'failed' : `${failures} failed; ${spread(values)}`;
  return `${spread(values)} ${noteOf(row, name) ?? ''}`.trim();
}

function aimCell(row: Row, aims: readonly Aim[]): string {
  const aim = aims.find((one) => one.row.test(`${row.load} | ${row.figure}`));
  if (aim === undefined) return '';
  const { limit, unit } = aim;
  if (unit === undefined) return verdict(ratioOf(row, 'Blumfeld'), ratioOf(row, 'bare broker'), limit, isRate(row));
  return verdict(valueOf(row, 'Blumfeld'), undefined, limit, isRate(row)).replace(String(limit), `${limit} ${unit}`);
}

function peerCells(row: Row): string[] {
  const mostRates = row.figure.startsWith('rate') ? samplesOf(row, 'Blumfeld').flatMap(({ mostRate }) => mostRate ?? []) : [];
  const most = divided(median(mostRates), valueOf(row, 'Apache Kafka'));
  return [cell(row, 'kfake'), most?.toFixed(2) ?? '', ratioOf(row, 'bare broker')?.toFixed(2) ?? ''];
}

export function table(run: Run, aims: readonly Aim[], hasPeers = false): string {
  const line = (cells: readonly string[], peers: readonly string[]): string =>
    `| ${[...cells, ...(hasPeers ? peers : [])].join(' | ')} |`;
  return [
    line(['load', 'figure', 'Apache Kafka', 'Blumfeld', 'ratio', 'aim'], ['kfake', 'at most', 'bare']),
    `|---|---|--:|--:|--:|---|${hasPeers ? '--:|--:|--:|' : ''}`,
    ...rowsOf(run).map((row) => {
      const ratio = ratioOf(row, 'Blumfeld');
      const shown = ratio === undefined ? '–' : `**${ratio.toFixed(ratio < 0.1 ? 3 : 2)}**`;
      const cells = [row.load, row.figure, cell(row, 'Apache Kafka'), cell(row, 'Blumfeld'), shown, aimCell(row, aims)];
      return line(cells, peerCells(row));
    }),
  ].join('\n');
}

const list = (heading: string, items: readonly string[]): string[] =>
  items.length === 0 ? [] : [heading, [...new Set(items)].map((item) => `- ${item}`).join('\n')];

/** Returns the paragraphs about everything that makes figures of the run less reliable. */
export function caveats({ samples, repeated, isComplete }: Run): string[] {
  const disturbed = samples.filter(({ othersShare = 0 }) => othersShare > OTHERS_MOST);
  const failed = samples.filter(({ failure }) => failure !== undefined);
  return [
    ...(isComplete ? [] : ['The run has ended early, so some loads have fewer runs or are missing.']),
    ...list(
      `Other processes used more than ${OTHERS_MOST * 100} % of the machine during a run of these loads, so their figures are less reliable:`,
      disturbed.map(({ load, broker }) => `${load}: ${broker}`),
    ),
    ...list('These loads were measured again after the others:', repeated),
    ...list(
      'These loads have failed:',
      failed.map(({ load, broker, failure = '' }) => `${load}: ${broker}: \`${failure.replaceAll('`', "'")}\``),
    ),
  ];
}

/** Returns the paragraphs that say where kfake is ahead of Blumfeld. */
export function kfakeLeads(run: Run): string[] {
  const compared = rowsOf(run).flatMap((row) => {
    const ratio = row.figure.startsWith('fraction') ? undefined : divided(valueOf(row, 'kfake'), valueOf(row, 'Blumfeld'));
    if (ratio === undefined) return [];
    return [{ row, ratio, lead: isRate(row) ? ratio : 1 / ratio }];
  });
  if (compared.length === 0) return [];
  const ahead = compared.filter(({ lead }) => lead > LEAST_LEAD);
  const behind = compared.filter(({ lead }) => lead < 1 / LEAST_LEAD).length;
  const counts = `Of the ${compared.length} figures that both have, kfake is ahead in ${ahead.length} and Blumfeld in ${behind}. The other ${compared.length - ahead.length - behind} differ by at most ${Math.round((LEAST_LEAD - 1) * 100)} %.`;
  const items = ahead.map(({ row: { load } }) => {
    const leads = ahead.filter(({ row }) => row.load === load);
    return `${load}: ${leads.map(({ row, ratio }) => `${row.figure.split(',')[0]} ${ratio.toFixed(2)}`).join(', ')}`;
  });
  return [counts, ...list("kfake is ahead in these figures. Each number is kfake's value divided by Blumfeld's:", items)];
}
