/**
 * Records a race if a delay of `--worst-case` has changed the response to a client, or has made the
 * client wait. A request that merely arrives during a delay is no race.
 */
import type { BrokerServices } from '../../api/context.ts';
import type { ResponseChunks, MutableConnection } from '../../api/dispatching.ts';
import { ERROR_NAMES } from '../../wire/generated/errors.ts';
import { FORWARDABLE } from '../../wire/generated/release.ts';
import { getResponseIfHasError, type ParsedRequestHeader } from '../../wire/header.ts';
import { UnreportedError } from '../../wire/protocol-violation.ts';
import type { Clock } from '../../world/clock.ts';
import {
  extractResponseErrors,
  isErrorOfResource,
  setAndEvictOldest,
  truncateToLimitMemory,
} from '../client-errors.ts';
import type { Struct } from '../decoding.ts';
import type { MessageResource } from '../faults/message-resources.ts';
import { annotateErrorSource, getRequestAnnotations } from '../requests/request-notes.ts';
import {
  describeAction,
  formatResource,
  truncateResourceNames,
} from '../requests/requested-resources.ts';
import { type RequestedResource, DELAYS, type DelayName, toTransactionDelayKey } from './delays.ts';
import type { PendingStep, PendingSteps } from './pending-steps.ts';
import {
  AUTHORIZATION_ERRORS,
  describeDelayTrigger,
  isStaleRead,
  SYMPTOMS_BY_DELAY,
} from './race-signs.ts';
import type { RaceRegistry } from './races.ts';

export interface ClientRequest {
  readonly header: ParsedRequestHeader;
  readonly connection: MutableConnection;
  readonly resources: readonly RequestedResource[];
}

interface DetectedRace {
  readonly delay: DelayName;
  readonly resource: MessageResource;
  /** What the client did and what came of it. The client id is put in front to form a sentence. */
  readonly actionText: string;
  readonly isStale?: boolean;
  readonly error?: string | undefined;
}

interface DelayHit {
  readonly step: Pick<PendingStep, 'delay' | 'beganAtMs'>;
  readonly resource: RequestedResource;
  readonly event: string;
  /** The errors that the step may cause. */
  readonly errors: readonly number[];
}

export class RaceDetector {
  readonly #services: BrokerServices;
  readonly #clock: Clock;
  /** The broker's steps that `--worst-case` is delaying on purpose, to expose races. */
  readonly #pendingSteps: PendingSteps;
  readonly #races: RaceRegistry;

  /** `clock` measures the delays. */
  constructor(
    services: BrokerServices,
    clock: Clock,
    pendingSteps: PendingSteps,
    races: RaceRegistry,
  ) {
    this.#services = services;
    this.#clock = clock;
    this.#pendingSteps = pendingSteps;
    this.#races = races;
  }

  /** Processes the request with `forward`, and records the races that it runs into. */
  observeRequest(
    request: ClientRequest,
    forward: () => ResponseChunks | Promise<ResponseChunks>,
  ): ResponseChunks | Promise<ResponseChunks> {
    const { header, resources } = request;
    // Requests that go to the controller meet no delay, because the controller has all changes.
    if (FORWARDABLE.has(header.servedApi.api.key)) return forward();

    const arrivedAtMs = this.#clock.monotonic();

    const hitsOnArrival = this.#findDelayHits(resources);
    const offsetsHit = hitsOnArrival.find(({ step }) => step.delay === 'offsets');
    if (offsetsHit !== undefined) this.#recordOffsetsRace(request, offsetsHit);

    const onResponse = (response: ResponseChunks): ResponseChunks => {
      const errorResponse = response && getResponseIfHasError(response);
      if (errorResponse === undefined) this.#recordTransactionalCommit(resources);
      this.#detectRaces(request, hitsOnArrival, errorResponse, arrivedAtMs);
      return response;
    };

    const onError = (error: unknown): never => {
      // A failed Produce request with acks=0 throws this error, with the response that is not sent.
      if (error instanceof UnreportedError) {
        this.#detectRaces(request, hitsOnArrival, error.response, arrivedAtMs);
      }
      throw error;
    };

    try {
      const response =
        header.servedApi.name === 'joinGroup'
          ? this.#observeJoinGroup(request, forward)
          : forward();
      return response instanceof Promise
        ? response.then(onResponse, onError)
        : onResponse(response);
    } catch (error) {
      return onError(error);
    }
  }

  /**
   * Records that a Fetch response had the records of `sentPartition`, and left out those of
   * `postponedPartition`.
   */
  recordSplitFetch(
    request: ClientRequest,
    sentPartition: MessageResource,
    postponedPartition: MessageResource,
  ): void {
    const actionText = `received records of ${formatResource(sentPartition)} without those of ${formatResource(postponedPartition)}`;
    this.#recordRace(request, {
      delay: 'partitions',
      resource: postponedPartition,
      actionText,
    });
  }

  #recordTransactionalCommit([resource]: readonly RequestedResource[]): void {
    if (resource?.api !== 'txnOffsetCommit') return;

    const { groupId = '', transactionalId = '' } = truncateResourceNames(resource);
    setAndEvictOldest(this.#races.transactionalIdByGroup, groupId, transactionalId);
  }

  #findDelayHits(resources: readonly RequestedResource[]): readonly DelayHit[] {
    if (this.#pendingSteps.activeSteps.size === 0) return [];

    return resources.flatMap((resource) =>
      [...this.#pendingSteps.findAffectingSteps([resource]).keys()]
        .flatMap((matchedStep) => this.#resolveRelevantStep(matchedStep, resource) ?? [])
        .flatMap((step) => {
          const event = describeDelayTrigger(step, resource);
          if (event === undefined) return [];
          return { step, resource, event, errors: SYMPTOMS_BY_DELAY[step.delay].errors };
        }),
    );
  }

  /**
   * For OffsetFetch, returns the `markers` step of the transaction that has offsets of its group.
   * The request matches the markers of any transaction, but only these change the response.
   */
  #resolveRelevantStep(
    matchedStep: PendingStep,
    { api, groupId = '' }: RequestedResource,
  ): PendingStep | undefined {
    if (matchedStep.delay !== 'markers' || api !== 'offsetFetch') return matchedStep;

    const transactionalId = this.#races.transactionalIdByGroup.get(groupId) ?? '';
    return this.#pendingSteps.find('markers', toTransactionDelayKey(transactionalId));
  }

  /**
   * Looks for delays again after an error, because the request may itself have begun one by
   * creating its topic. Also adds a delayed change of an ACL, which can fail any API.
   */
  #findDelayHitsAfterError(
    resources: readonly RequestedResource[],
    arrivedAtMs: number,
  ): readonly DelayHit[] {
    const step = this.#pendingSteps.find('configs', 'aclChanged');
    const aclHits =
      step === undefined
        ? []
        : resources.map((resource) => ({
            step,
            resource,
            event: 'an ACL was changed',
            errors: AUTHORIZATION_ERRORS,
          }));

    return [
      ...this.#findDelayHits(resources),
      ...resources.flatMap((resource) => this.#findTopicCreationHit(resource, arrivedAtMs) ?? []),
      ...aclHits,
    ];
  }

  /**
   * Finds a topic that was created after the request arrived. In a cluster, the response may be
   * sent before the metadata records arrive that begin this broker's `topics` delay.
   */
  #findTopicCreationHit(resource: RequestedResource, arrivedAtMs: number): DelayHit | undefined {
    const topic = DELAYS.topics.getSubject(resource) ?? '';
    const beganAtMs = this.#races.creationMsByTopic.get(truncateToLimitMemory(topic)) ?? -Infinity;
    if (beganAtMs < arrivedAtMs) return undefined;

    return {
      step: { delay: 'topics', beganAtMs },
      resource,
      event: `${topic} was created`,
      errors: SYMPTOMS_BY_DELAY.topics.errors,
    };
  }

  /**
   * Records a race for each delay that has caused an error or an outdated response, at most one for
   * each delay. `errorResponse` is the response if it has an error.
   */
  #detectRaces(
    request: ClientRequest,
    hitsOnArrival: readonly DelayHit[],
    errorResponse: object | undefined,
    arrivedAtMs: number,
  ): void {
    const { resources } = request;
    const hits =
      errorResponse === undefined
        ? hitsOnArrival
        : [...hitsOnArrival, ...this.#findDelayHitsAfterError(resources, arrivedAtMs)];
    if (hits.length === 0) return;

    const errors =
      errorResponse === undefined
        ? []
        : extractResponseErrors(errorResponse as Struct, resources[0]?.request ?? {});
    const pendingSteps: ReadonlySet<object> = this.#pendingSteps.activeSteps;
    const recordedDelays = new Set<DelayName>();

    for (const hit of hits) {
      const { step, resource } = hit;
      if (recordedDelays.has(step.delay)) continue;

      const codes = errors.flatMap((error) =>
        isErrorOfResource(error, resource) ? (error.errorCode ?? []) : [],
      );
      const code = codes.find((errorCode) => hit.errors.includes(errorCode));
      // A response is stale only while the delay lasts. A request that has outlasted it has seen
      // the new state.
      const isStale =
        codes.length === 0 &&
        hitsOnArrival.includes(hit) &&
        pendingSteps.has(step) &&
        isStaleRead(step.delay, resource);
      if (code === undefined && !isStale) continue;

      recordedDelays.add(step.delay);
      const errorName = code === undefined ? undefined : ERROR_NAMES.get(code);
      this.#recordResponseRace(request, hit, errorName, arrivedAtMs);
    }
  }

  #recordResponseRace(
    request: ClientRequest,
    { step, resource, event }: DelayHit,
    error: string | undefined,
    arrivedAtMs: number,
  ): void {
    const { delay, beganAtMs } = step;
    const hasFailed = error !== undefined;

    const timingText =
      arrivedAtMs < beganAtMs ? 'while' : `${Math.round(arrivedAtMs - beganAtMs)} ms after`;
    const result = hasFailed ? `which failed with ${error}` : 'and met the former state';
    const action = describeAction(request.header, resource);
    const actionText = `${action} ${timingText} ${truncateToLimitMemory(event)}, ${result}`;

    if (hasFailed) annotateErrorSource(request.connection, request.header, 'race');
    this.#recordRace(request, { delay, resource, actionText, error, isStale: !hasFailed });
  }

  #recordOffsetsRace(request: ClientRequest, { resource }: DelayHit): void {
    this.#recordRace(request, {
      delay: 'offsets',
      resource,
      actionText: `joined ${formatResource(resource)}, and had to wait for its offsets`,
    });
  }

  /**
   * Records a race with the delay `rebalance`, which the coordinator applies itself. The delay
   * begins when a join takes a group from empty to rebalancing.
   */
  #observeJoinGroup(
    request: ClientRequest,
    forward: () => ResponseChunks | Promise<ResponseChunks>,
  ): ResponseChunks | Promise<ResponseChunks> {
    const { header, connection, resources } = request;
    const { groups, settings } = this.#services;
    const delayMs = settings.int('group.initial.rebalance.delay.ms');
    const groupId = resources[0]?.groupId;
    const isDelayed = delayMs > 0 && this.#pendingSteps.isSelected('rebalance');
    if (!isDelayed || groupId === undefined) return forward();

    const client = { clientId: header.clientId, apiVersion: 0, host: connection.remoteHost };
    const describeGroup = () => groups.describeGroups([groupId], client);
    const descriptionBeforeJoin = describeGroup();
    const response = forward();

    const raceCheck = Promise.all([descriptionBeforeJoin, describeGroup()]).then(
      ([[groupBeforeJoin], [group]]) => {
        if (groupBeforeJoin?.members.length !== 0 || group?.groupState !== 'PreparingRebalance') {
          return;
        }

        const actionText = `joined the empty group ${truncateToLimitMemory(groupId)}, which waits ${delayMs} ms for more members`;
        this.#recordRace(request, {
          delay: 'rebalance',
          resource: { groupId },
          actionText,
        });
      },
    );
    return Promise.all([response, raceCheck]).then(([joinResponse]) => joinResponse);
  }

  #recordRace(
    { header, connection }: ClientRequest,
    { delay, resource, actionText, error, isStale }: DetectedRace,
  ): void {
    const clientId = truncateToLimitMemory(header.clientId);
    const cause = `${clientId || 'A client without client.id'} ${actionText}`;
    const remedy = DELAYS[delay].advice;
    const timeMs = this.#services.clock.now();
    const api = header.servedApi.api.name;

    this.#races.add({
      ...truncateResourceNames(resource),
      timeMs,
      delay,
      clientId,
      api,
      error,
      cause,
      remedy,
    });

    // A request keeps its first race, unless a later one has caused an error, which matters more
    // than a wait or a stale response.
    const annotations = getRequestAnnotations(connection, header);
    const replacesRace = error !== undefined && annotations.race?.error === undefined;
    if (annotations.race === undefined || replacesRace) {
      const text = `${cause}. ${remedy}.`;
      annotations.race = {
        delay,
        text,
        cause,
        remedy,
        error,
        isStale,
        resource: truncateResourceNames(resource),
      };
    }
  }
}
