/** Prints a line for each round. At the end, prints a check for each kind of anomaly. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Checks } from '../checks.ts';
import { ANOMALIES, type Anomaly, type AnomalyName } from './checker.ts';
import type { Round } from './round.ts';

const KEPT = join('build', 'consistency');
const MOST_EVIDENCE = 3;

const told = (counts: ReadonlyMap<string, number>): string => [...counts].map(([what, count]) => `${count} ${what}`).join(', ');

export function summary({ history, faults }: Round, seconds: number): string {
  const outcomes = new Map<string, number>();
  for (const { transactionalId, outcome, steps } of history.attempts) {
    const isSend = transactionalId === null && steps[0]?.kind === 'send';
    const otherLabel = transactionalId === null ? 'polls' : outcome;
    const what = isSend ? `plain records ${outcome}` : otherLabel;
    outcomes.set(what, (outcomes.get(what) ?? 0) + 1);
  }
  const records = history.surveys.reduce((sum, { entries }) => sum + entries.length, 0);
  return `${told(outcomes)}; ${records} records committed; ${told(faults)}; ${seconds.toFixed(0)} s`;
}

/** Writes the history to a file, and returns its path. */
export function keep(name: string, history: unknown): string {
  mkdirSync(KEPT, { recursive: true });
  const path = join(KEPT, `${name}.json`);
  writeFileSync(path, JSON.stringify(history));
  return path;
}

export function checkAnomalies(checks: Checks, found: readonly Anomaly[]): void {
  for (const [name, meaning] of Object.entries(ANOMALIES) as [AnomalyName, string][]) {
    const anomalies = found.filter((one) => one.name === name);
    const evidence = anomalies.slice(0, MOST_EVIDENCE).map((one) => one.evidence.slice(0, 1000));
    const fault = anomalies.length === 0 ? undefined : [`${anomalies.length} times`, ...evidence].join('\n');
    checks.check(`${name}: ${meaning}`, fault);
  }
}
