/**
 * Describes harm that the broker has observed in a client, such as a lost write or skipped records,
 * and counts equal harms together.
 */

/** The most important first. */
export const HARM_KINDS = [
  'refusal',
  'lost-write',
  'skipped-records',
  'gave-up',
  'never-started',
  'frequent-rebalances',
  'delayed-response',
] as const;

/**
 * One harm, or `count` equal ones. The texts describe one of them, as sentences without a full
 * stop.
 */
export interface Harm {
  readonly kind: (typeof HARM_KINDS)[number];
  /** False if the broker cannot see whether the application was affected. */
  readonly isCertain: boolean;
  readonly count: number;
  /** When the harm first occurred, by the broker's clock, in milliseconds since the Unix epoch. */
  readonly timeMs: number;
  readonly lastTimeMs: number;
  readonly clientIds: readonly string[];
  readonly topics: readonly string[];
  readonly groups: readonly string[];
  readonly transactionalIds: readonly string[];
  readonly api?: string | undefined;
  readonly error?: string | undefined;
  /** For a mistake in a client's code: a text that is equal for equal mistakes. */
  readonly mistake?: string | undefined;
  readonly cause: string;
  readonly evidence: string;
  readonly remedy: string;
  /** The delays of `--worst-case` that led to the harm. */
  readonly delays: readonly string[];
  /** The command-line flag that turns `delays` off. */
  readonly exclusion?: string | undefined;
  /** The broker setting that led to the harm, as `name=value`. */
  readonly setting?: string | undefined;
  /** Whether a fault that the test injected has caused the harm. */
  readonly isInjected?: boolean | undefined;
  /** Whether the harm happened during a test that was reported as failed. */
  readonly isInFailedTest?: boolean | undefined;
  /** Whether the harm's topics had no records, so that the client has missed none. */
  readonly hasOnlyEmptyTopics?: boolean | undefined;
}

export interface HarmFindings {
  /** The most important first. */
  readonly harms: readonly Harm[];
  /** What was not checked. */
  readonly gaps: readonly string[];
}

export interface HarmSubject {
  readonly timeMs: number;
  readonly clientId?: string | undefined;
  readonly topic?: string | undefined;
  readonly groupId?: string | undefined;
  readonly transactionalId?: string | undefined;
}

type HarmDetails = Pick<Harm, 'kind' | 'isCertain' | 'cause' | 'evidence' | 'remedy'> &
  Partial<Harm>;

const MAX_HARMS = 200;
const MAX_NAMES = 50;

export const toList = <T>(item: T | undefined): T[] => (item === undefined ? [] : [item]);

export const formatClient = (clientId: string): string => clientId || 'A client without client.id';

export const createHarm = (subject: HarmSubject, details: HarmDetails): Harm => ({
  count: 1,
  timeMs: subject.timeMs,
  lastTimeMs: subject.timeMs,
  clientIds: toList(subject.clientId),
  topics: toList(subject.topic),
  groups: toList(subject.groupId),
  transactionalIds: toList(subject.transactionalId),
  delays: [],
  ...details,
});

export const hasKnownOrigin = ({ kind, delays, setting }: Harm): boolean =>
  delays.length > 0 || setting !== undefined || kind === 'frequent-rebalances';

export const isConsumerStartHarm = ({ kind }: Harm): boolean =>
  kind === 'skipped-records' || kind === 'never-started';

export const isCausedByTiming = (harm: Harm): boolean =>
  harm.delays.length > 0 || (harm.setting !== undefined && isConsumerStartHarm(harm));

/**
 * Whether a certain harm concerns only empty topics and happened outside a failed test. Such a harm
 * is minor, because many passing tests start a consumer and close it at once.
 */
export const isMinorHarm = ({ isCertain, hasOnlyEmptyTopics, isInFailedTest }: Harm): boolean =>
  isCertain && hasOnlyEmptyTopics === true && isInFailedTest !== true;

export const LONGER_TIMEOUT_REMEDY = 'If the test has timed out, give it a longer timeout';

/**
 * Whether the harm's only possible effect on a test is a timeout. The full report leaves such harms
 * out if the run has passed, because then no test timed out.
 */
export const explainsOnlyTimeouts = ({ kind, remedy }: Harm): boolean =>
  kind === 'never-started' || remedy === LONGER_TIMEOUT_REMEDY;

export const compareMinorLast = (a: Harm, b: Harm): number =>
  Number(isMinorHarm(a)) - Number(isMinorHarm(b));

const compareFailedTestsFirst = (a: Harm, b: Harm): number =>
  Number(b.isInFailedTest === true) - Number(a.isInFailedTest === true);

/**
 * Harms with the same key are counted together. The key has no names, because tests invent new
 * names for their topics, groups and clients.
 */
const buildEqualityKey = ({
  kind,
  isCertain,
  api,
  error,
  mistake,
  delays,
  setting,
  cause,
  remedy,
  hasOnlyEmptyTopics,
  isInjected,
}: Harm): string =>
  JSON.stringify([
    kind,
    isCertain,
    api,
    error,
    mistake,
    delays.toSorted(),
    setting,
    hasOnlyEmptyTopics === true,
    isInjected === true,
    kind === 'refusal' && cause,
    kind === 'never-started' && remedy,
  ]);

export function mergeHarmFindings(findings: readonly HarmFindings[]): HarmFindings {
  const allHarms = findings
    .flatMap(({ harms }) => harms)
    .sort((a, b) => compareFailedTestsFirst(a, b) || a.timeMs - b.timeMs);
  const mergedHarms = [...Map.groupBy(allHarms, buildEqualityKey).values()]
    .map((equalHarms) => equalHarms.reduce(addHarm))
    .sort(compareImportance);

  const gaps = new Set(findings.flatMap((finding) => finding.gaps));
  if (mergedHarms.length > MAX_HARMS) gaps.add(`only ${MAX_HARMS} different harms were kept`);
  return { harms: mergedHarms.slice(0, MAX_HARMS), gaps: [...gaps] };
}

const compareImportance = (a: Harm, b: Harm): number =>
  Number(b.isCertain) - Number(a.isCertain) ||
  compareFailedTestsFirst(a, b) ||
  compareMinorLast(a, b) ||
  Number(hasKnownOrigin(b)) - Number(hasKnownOrigin(a)) ||
  HARM_KINDS.indexOf(a.kind) - HARM_KINDS.indexOf(b.kind) ||
  b.count - a.count;

function addHarm(firstHarm: Harm, laterHarm: Harm): Harm {
  const mergeNames = (field: 'clientIds' | 'topics' | 'groups' | 'transactionalIds'): string[] =>
    [...new Set([...firstHarm[field], ...laterHarm[field]])].slice(0, MAX_NAMES);

  return {
    ...firstHarm,
    count: firstHarm.count + laterHarm.count,
    lastTimeMs: Math.max(firstHarm.lastTimeMs, laterHarm.lastTimeMs),
    clientIds: mergeNames('clientIds'),
    topics: mergeNames('topics'),
    groups: mergeNames('groups'),
    transactionalIds: mergeNames('transactionalIds'),
  };
}
