/**
 * Runs the loads of one part. Saves each sample and writes the report at once, so that a failure or an interruption loses
 * nothing else.
 */
import { copyFileSync, readFileSync } from 'node:fs';
import { availableParallelism, cpus, totalmem } from 'node:os';
import { type Benched, machineCpuSeconds, ownCpuSeconds } from './brokers.ts';
import { IS_WHOLE, isSelected, LIMIT_MINUTES, ROUND_COUNT } from './options.ts';
import { number, reasonOf } from './report.ts';
import { type Part, sectionOf, writeReports } from './results.ts';
import { type Measured, minuteNow, rawPath, readRaw, type Run, type Sample, writeRaw } from './samples.ts';

/** A load that has failed after this time is not repeated with that broker. */
const SLOW_FAILURE_SECONDS = 20;

const readCongestionControl = (): string => readFileSync('/proc/sys/net/ipv4/tcp_congestion_control', 'utf8').trim();

const newRun = (): Run => ({
  begun: minuteNow(),
  machine: `${availableParallelism()} cores (${cpus()[0]?.model ?? 'unknown'}), ${Math.round(totalmem() / 1e9)} GB of memory, the congestion control ${readCongestionControl()} and Node.js ${process.version}`,
  rounds: ROUND_COUNT,
  isWhole: IS_WHOLE,
  minutes: 0,
  isComplete: false,
  loads: [],
  repeated: [],
  samples: [],
});

export class Journal {
  readonly #part: Part;
  readonly #run: Run;
  /** True if this call replaces some samples of an earlier call. */
  readonly #isRepetition: boolean;
  /** The samples of this call. */
  readonly #taken: Sample[] = [];
  #isCut = false;

  constructor(part: Part) {
    const earlier = readRaw<Run>(part);
    if (IS_WHOLE && earlier !== undefined) copyFileSync(rawPath(`${part}.json`), rawPath(`${part}.earlier.json`));
    this.#part = part;
    this.#isRepetition = !IS_WHOLE && earlier?.isWhole === true;
    this.#run = this.#isRepetition && earlier !== undefined ? earlier : newRun();
  }

  say(text: string): void {
    console.log(`${new Date().toISOString().slice(11, 19)} ${this.#part} ${minutesSoFar().toFixed(1)} min: ${text}`);
  }

  /** Returns whether `measure` would run this load. */
  wants(load: string, broker: Benched): boolean {
    if (!isSelected(load, broker)) return false;
    this.#isCut ||= minutesSoFar() > LIMIT_MINUTES;
    const isHopeless = (one: Sample): boolean => one.failure !== undefined && one.seconds > SLOW_FAILURE_SECONDS;
    return !this.#isCut && !this.#taken.some((one) => one.load === load && one.broker === broker && isHopeless(one));
  }

  /** Runs the load if it is wanted. An error becomes a failed sample. */
  async measure(load: string, broker: Benched, run: () => Promise<Measured>): Promise<void> {
    if (!this.wants(load, broker)) return;
    const begun = performance.now();
    const result = await outcomeOf(run);
    const sample: Sample = { load, broker, ...result, seconds: (performance.now() - begun) / 1000 };
    const told = Object.entries(sample.figures).map(([name, value]) => `${name}: ${number(value)}`);
    if (sample.othersShare !== undefined) told.push(`other processes: ${Math.round(sample.othersShare * 100)} %`);
    if (sample.failure !== undefined) told.push(`FAILED: ${sample.failure}`);
    this.say(`${load}: ${broker} (${sample.seconds.toFixed(1)} s): ${told.join('; ')}`);
    this.#add(sample);
  }

  /** Returns the values of a figure so far, for each broker that has some. */
  valuesOf(load: string, figure: string): number[][] {
    const samples = this.#run.samples.filter((one) => one.load === load && figure in one.figures);
    const brokers = [...new Set(samples.map(({ broker }) => broker))];
    return brokers.map((name) => samples.filter(({ broker }) => broker === name).map(({ figures }) => figures[figure] ?? 0));
  }

  /** Prints the results, and sets the exit code. */
  end(): void {
    if (this.#taken.length === 0) return this.say('ONLY and KINDS select no load');
    if (!this.#isRepetition) this.#run.isComplete = !this.#isCut;
    this.#save();
    console.log(`\n${sectionOf(this.#part, this.#run)}`);
    if (this.#isCut) this.say(`stopped at the limit of ${LIMIT_MINUTES} minutes`);
    const hasFailed = this.#taken.some(({ failure, broker }) => failure !== undefined && broker !== 'kfake');
    process.exitCode = hasFailed || this.#isCut ? 1 : 0;
  }

  #add(sample: Sample): void {
    const run = this.#run;
    const isReplaced = (one: Sample): boolean =>
      one.load === sample.load && one.broker === sample.broker && !this.#taken.includes(one);
    run.samples = [...run.samples.filter((one) => !isReplaced(one)), sample];
    this.#taken.push(sample);
    if (!run.loads.includes(sample.load)) run.loads.push(sample.load);
    if (this.#isRepetition && !run.repeated.includes(sample.load)) run.repeated.push(sample.load);
    this.#save();
  }

  #save(): void {
    if (!this.#isRepetition) this.#run.minutes = minutesSoFar();
    writeRaw(this.#part, this.#run);
    writeReports();
  }
}

const minutesSoFar = (): number => process.uptime() / 60;

async function outcomeOf(run: () => Promise<Measured>): Promise<Measured & { readonly failure?: string }> {
  try {
    const measured = await run();
    for (const [name, value] of Object.entries(measured.figures))
      if (!Number.isFinite(value) || (value === 0 && name.startsWith('rate')))
        throw new Error(`the figure '${name}' is ${value}`);
    return measured;
  } catch (error) {
    return { figures: {}, failure: reasonOf(error) };
  }
}

/**
 * Returns a function that returns the fraction of the machine's CPU time that other processes have used since this call.
 * `brokersCpuSeconds` returns the CPU time of all running brokers.
 */
export function watchOthers(brokersCpuSeconds: () => number): () => number {
  const foreign = (): number => machineCpuSeconds() - ownCpuSeconds() - brokersCpuSeconds();
  const before = foreign();
  const begun = performance.now();
  return () => Math.max(0, (foreign() - before) / (((performance.now() - begun) / 1000) * availableParallelism()));
}
