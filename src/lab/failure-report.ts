/**
 * The report on a failed test, for all languages. A report never fails: it says what it could not
 * find out.
 */
import { mapStepwise, type StepwiseTask } from '../basics/stepwise.ts';
import type { Kafka } from '../client/kafka.ts';
import type { Cause } from '../inspect/explain/cause.ts';
import { isFailure } from '../inspect/explain/error-origins.ts';
import { ERROR_NAMES } from '../wire/generated/errors.ts';
import { ClockTimeSlicer, runInTimeSlices } from '../world/slices.ts';
import { explainDenialsSince } from './explain/denials.ts';
import { explainReset } from './explain/reset.ts';
import type { Fault, Frequency } from './faults/fault.ts';
import type { Laboratory } from './laboratory.ts';
import {
  type Explainer,
  toIncompleteReportReason,
  findLikelyCause,
} from './failure-report/likely-cause.ts';
import { diagnoseWithoutHarm } from './explain.ts';
import { observeHarms } from './harm/harm-observer.ts';
import { rateRace } from './failure-report/races.ts';
import {
  MAX_REPORTED_ERRORS,
  type TestFailureReport,
  type ReportParts,
  mergeReportParts,
} from './failure-report/text.ts';
import { getUncheckedAclWarnings } from './failure-report/unchecked-rights.ts';
import { describeRecordedRisksStepwise } from './needs-and-risks/recorded-risks.ts';
import { createYieldingClient } from './own-broker.ts';
import type { RecordedRequest } from './requests/recorded-request.ts';

export interface ReportOptions {
  /**
   * The start of the test, in milliseconds since the Unix epoch. Default: the latest reset or
   * clear.
   */
  readonly sinceMs?: number | undefined;
  /**
   * The time limit for explaining groups and topics. No explanation begins after it, but one that
   * has begun may take seconds. Default: 2000.
   */
  readonly explainMs?: number | undefined;
}

/**
 * The prefix of the client software name with which the nodes of a cluster connect to each other.
 * The rest of the name is their version.
 */
const NODE_SOFTWARE_PREFIX = 'blumfeld ';

/**
 * Builds the report on a failed test for one broker or a cluster. `laboratories` has one entry for
 * each running broker. `clusterFaults` are the faults that were injected into the whole cluster.
 */
export async function buildBrokersReport(
  laboratories: readonly (Laboratory | Promise<Laboratory>)[],
  options: ReportOptions = {},
  clusterFaults: readonly Fault[] = [],
): Promise<TestFailureReport> {
  if (laboratories.length === 0) {
    return mergeReportParts([toIncompleteReportReason('no broker is running')]);
  }

  const settleWarningPromise =
    options.explainMs === 0 ? undefined : settleLaboratories(laboratories).catch(String);
  const partsPromises = laboratories.map((laboratory) =>
    collectReportParts(laboratory, options, clusterFaults, settleWarningPromise).catch(
      toIncompleteReportReason,
    ),
  );
  const risksPromise = collectRisks(laboratories, options).catch(toIncompleteReportReason);
  const partsOfBrokers = await Promise.all(partsPromises);
  return mergeReportParts([...partsOfBrokers.flat(), await risksPromise]);
}

/**
 * The report for a Kafka cluster other than Blumfeld. Such a cluster has no injected faults and no
 * recorded client errors. `interruptedClientsWarning` names the clients that the latest reset of
 * the cluster's data has interrupted, and is empty if there were none.
 */
export async function buildExternalClusterReport(
  externalCluster: Pick<Explainer, 'explain'> & {
    readonly readOnlyKafka: Kafka;
    readonly interruptedClientsWarning: string;
  },
  { explainMs }: ReportOptions = {},
): Promise<TestFailureReport> {
  const recordedParts = { reset: externalCluster.interruptedClientsWarning };
  const kafka = externalCluster.readOnlyKafka;
  const explainer: Explainer = {
    kafka,
    clock: kafka.clock,
    explain: (question) => externalCluster.explain(question),
    isAlreadyInReport: () => false,
    isTopicUsed: () => true,
  };

  return mergeReportParts([recordedParts, await findLikelyCause(explainer, explainMs)]);
}

/**
 * Waits for the transaction markers of all brokers before anything is explained. A leader shows a
 * committed transaction as open until the coordinator, which may be any broker, has written the
 * markers.
 */
async function settleLaboratories(
  laboratories: readonly (Laboratory | Promise<Laboratory>)[],
): Promise<string | undefined> {
  const [firstLaboratory, ...otherLaboratories] = await Promise.all(
    laboratories.map(async (laboratory) => laboratory),
  );
  // Waits until all topics show what clients have been told is done, or returns a warning.
  return firstLaboratory?.settle(
    undefined,
    otherLaboratories.length === 0 ? undefined : otherLaboratories,
  );
}

async function collectReportParts(
  laboratoryPromise: Laboratory | Promise<Laboratory>,
  options: ReportOptions,
  clusterFaults: readonly Fault[],
  settleWarningPromise: Promise<string | undefined> | undefined,
): Promise<readonly Partial<ReportParts>[]> {
  const laboratory = await laboratoryPromise;
  const { running: runningBroker, services } = laboratory;
  const { explainMs } = options;
  const sinceMs = resolveSinceMs(options, laboratory);

  // Collects the observed harm to clients (lost writes, skipped records and so on) first, because
  // clients go on during the explanation, which takes seconds.
  const harmParts = collectHarmParts(laboratory, sinceMs);
  const recorder = await laboratory.requests();
  const recordedRequests = recorder.list();
  const { resetCauses = [], ...requestSummary } = await summarizeRecordedRequests(
    laboratory,
    recordedRequests,
    sinceMs,
    clusterFaults,
  );
  const denials = explainDenialsSince(sinceMs, runningBroker);
  const recordedParts = { ...requestSummary, denials: denials.map(({ text }) => text) };

  const aclWarningParts = {
    gaps: runningBroker.profile
      ? getUncheckedAclWarnings(runningBroker.profile, services.authorizer !== undefined)
      : [],
  };
  if (explainMs === 0) return [recordedParts, aclWarningParts, harmParts];

  const warning = await settleWarningPromise;
  const clientRequests = recordedRequests.filter(
    ({ timeMs, clientSoftware }) =>
      timeMs >= sinceMs && !clientSoftware.startsWith(NODE_SOFTWARE_PREFIX),
  );
  const usedTopics = new Set(clientRequests.flatMap(({ topics }) => topics));

  const explainer: Explainer = {
    kafka: createYieldingClient(runningBroker),
    clock: laboratory.machineClock,
    explain: (question) =>
      diagnoseWithoutHarm(question, laboratory.running, laboratory.pause, recorder.list()),
    isAlreadyInReport: (cause) =>
      [...resetCauses, ...denials].some((reported) => reported.cause === cause),
    isTopicUsed: (topic) => usedTopics.has(topic),
  };

  const causeParts = await findLikelyCause(explainer, explainMs);
  return [
    recordedParts,
    aclWarningParts,
    warning === undefined ? {} : toIncompleteReportReason(warning),
    causeParts,
    harmParts,
  ];
}

/**
 * Returns the start of the test, or 0 if it lies in the broker's future. That can happen because a
 * virtual clock may be behind the clock of the test.
 */
const resolveSinceMs = ({ sinceMs = 0 }: ReportOptions, { services }: Laboratory): number =>
  sinceMs > services.clock.now() ? 0 : sinceMs;

/**
 * Looks for client behaviour that is risky in production. Examines the requests of all brokers
 * together, because a risk may show only in the requests to several brokers.
 */
async function collectRisks(
  laboratories: readonly (Laboratory | Promise<Laboratory>)[],
  options: ReportOptions,
): Promise<Partial<ReportParts>> {
  const allLaboratories = await Promise.all(laboratories.map(async (laboratory) => laboratory));
  const requestLists = allLaboratories.map(async (laboratory) => {
    const sinceMs = resolveSinceMs(options, laboratory);
    return (await laboratory.requests()).list().filter(({ timeMs }) => timeMs >= sinceMs);
  });

  const requests = (await Promise.all(requestLists)).flat();
  const task = describeRecordedRisksStepwise(requests, { isTest: true });
  return { risks: await decodeInSlices(task, allLaboratories[0] as Laboratory) };
}

/**
 * Runs `task` in time slices so that it does not block the broker: a recorded request is decoded
 * when it is read, and there may be thousands.
 */
const decodeInSlices = <T>(task: StepwiseTask<T>, { machineClock }: Laboratory): T | Promise<T> =>
  runInTimeSlices(task, new ClockTimeSlicer(machineClock));

function collectHarmParts({ running }: Laboratory, sinceMs: number): Partial<ReportParts> {
  const races = (running.worstCase?.races.list() ?? []).filter(({ timeMs }) => timeMs >= sinceMs);
  const observer = observeHarms(running);
  observer.recordFailedTest(sinceMs);

  return {
    observations: [observer.collectTest(sinceMs)],
    // A race is a request that met a delay of `--worst-case`. Its rating is provisional here:
    // `mergeReportParts` rates it again with the harms of all brokers.
    races: races.map(({ timeMs, delay, clientId, cause, remedy }) => ({
      timeMs,
      delay,
      clientId,
      cause,
      remedy,
      ...rateRace({ delay, clientId }, []),
    })),
  };
}

async function summarizeRecordedRequests(
  laboratory: Laboratory,
  recordedRequests: readonly RecordedRequest[],
  sinceMs: number,
  clusterFaults: readonly Fault[],
): Promise<Partial<ReportParts> & { readonly resetCauses?: readonly Cause[] }> {
  const { running: runningBroker, nodeId } = laboratory;
  const isDuringTest = ({ timeMs }: { readonly timeMs: number }): boolean => timeMs >= sinceMs;
  const requests = recordedRequests.filter(isDuringTest);

  // Also takes faults from the requests' annotations, which include the faults that the test has
  // removed.
  const injectedFaults = new Set([
    ...clusterFaults,
    ...laboratory.faults.list(),
    ...requests.flatMap(({ annotations }) => annotations.faults ?? []),
  ]);
  const faults = [...injectedFaults].flatMap((fault) => {
    const hits = fault.hits.filter((hit) => hit.nodeId === nodeId && isDuringTest(hit)).length;
    return fault.isOver && hits === 0 ? [] : { text: formatFault(fault), hits };
  });

  const errors = await decodeInSlices(
    mapStepwise(requests, ({ error }) => error),
    laboratory,
  );
  const failedRequests = requests.filter(
    ({ api, annotations: { errorSource } }, index) =>
      errorSource !== 'race' && isFailure(api, errors[index], errorSource === 'fault'),
  );
  try {
    const { text, causes, recoveries } = await explainReset(runningBroker, recordedRequests);
    const recoveryRequestIds = new Set(recoveries.map(({ id }) => id));
    return {
      faults,
      reset: text,
      resetCauses: causes,
      errors: formatLastErrors(failedRequests.filter(({ id }) => !recoveryRequestIds.has(id))),
    };
  } catch (error) {
    return { faults, errors: formatLastErrors(failedRequests), ...toIncompleteReportReason(error) };
  }
}

const formatLastErrors = (failedRequests: readonly RecordedRequest[]): ReportParts['errors'] =>
  failedRequests.slice(-MAX_REPORTED_ERRORS).map(({ timeMs, clientId, api, topics, error }) => ({
    timeMs,
    text: `${clientId}: ${[api, ...topics].join(' ')}: ${error}`,
  }));

/** Describes a fault with the names of the functions that inject it, such as `delay` and `once`. */
function formatFault({ api, scope, isAfter, effect, frequency }: Fault): string {
  const scopeFilters = Object.entries(scope).flatMap(([name, value]) =>
    value === undefined ? [] : `${name} ${value}`,
  );

  const effectTexts: string[] = [effect.kind];
  if (effect.kind === 'error') {
    effectTexts.push(ERROR_NAMES.get(effect.code) ?? String(effect.code));
  }
  if (effect.kind === 'delay') effectTexts.push(`${effect.ms} ms`);
  if (isAfter) effectTexts.push('after processing');

  const scopeText = scopeFilters.length === 0 ? '' : ` (${scopeFilters.join(', ')})`;
  return `${api}${scopeText}: ${effectTexts.join(' ')}, ${formatFrequency(frequency)}`;
}

function formatFrequency({ first: firstCall, last: lastCall, probability }: Frequency): string {
  if (probability < 1) return `with probability ${probability}`;
  if (lastCall === Infinity) return 'every time';
  if (firstCall > 1) return `on call ${firstCall}`;
  return lastCall === 1 ? 'once' : `${lastCall} times`;
}
