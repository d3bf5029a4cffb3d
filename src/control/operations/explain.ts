/**
 * Explains why a consumer gets no records, a group keeps rebalancing, or a transaction stays open.
 */
import { Type } from 'typebox';
import {
  explainErrorsSentToClients,
  isCoordinatedByOtherBroker,
  mergeExplanations,
} from '../../lab/explain.ts';
import { explainReset, mergeResetExplanations } from '../../lab/explain/reset.ts';
import { explainViaKafkaProtocol } from '../../inspect/explain/with-kafka.ts';
import { buildBrokersReport, type ReportOptions } from '../../lab/failure-report.ts';
import { DEFAULT_EXPLAIN_TIMEOUT_MS } from '../../lab/failure-report/likely-cause.ts';
import { mergeReportParts } from '../../lab/failure-report/text.ts';
import { HARM_KINDS } from '../../lab/harm/harm.ts';
import type { HarmObservations } from '../../lab/harm/observations.ts';
import { Failure } from '../failure.ts';
import { defineOperation } from '../operation.ts';

const Cause = Type.Object({
  cause: Type.String(),
  evidence: Type.String({ description: 'What the broker has observed' }),
  remedy: Type.String({ description: 'What to do, with the name of the setting' }),
  basis: Type.Union([Type.Literal('told'), Type.Literal('seen'), Type.Literal('guess')], {
    description:
      '`told`: a client received an error. `seen`: the cluster shows it. `guess`: it only fits the evidence',
  }),
  error: Type.Optional(
    Type.String({ description: 'The name of the error code that the client received' }),
  ),
  possibilities: Type.Optional(
    Type.Array(Type.String(), {
      description: 'A guess at the reason, which the evidence does not show. It has one entry',
    }),
  ),
  action: Type.Optional(
    Type.Object(
      {
        label: Type.String(),
        effect: Type.String({ description: 'What the request changes, and what will be lost' }),
        method: Type.Union([Type.Literal('POST'), Type.Literal('PUT'), Type.Literal('DELETE')]),
        path: Type.String({ description: 'Below `/api/`, with the query' }),
        body: Type.Optional(Type.Unknown()),
        lostRecords: Type.Optional(
          Type.Integer({
            description: 'The maximum number of records that will be lost. Default: 0',
          }),
        ),
      },
      { description: 'The request to this interface that carries out the remedy' },
    ),
  ),
});

const Names = Type.Array(Type.String());

const Harm = Type.Object({
  kind: Type.Enum(HARM_KINDS),
  isCertain: Type.Boolean({
    description: 'False if the broker cannot see whether the application was affected',
  }),
  count: Type.Integer({ description: 'The number of equal harms. The texts describe one of them' }),
  timeMs: Type.Number(),
  lastTimeMs: Type.Number(),
  clientIds: Names,
  topics: Names,
  groups: Names,
  transactionalIds: Names,
  api: Type.Optional(Type.String()),
  error: Type.Optional(Type.String()),
  cause: Type.String(),
  evidence: Type.String(),
  remedy: Type.String(),
  delays: Type.Array(Type.String(), { description: 'The delays of the worst case that led to it' }),
  exclusion: Type.Optional(Type.String({ description: 'The flag that leaves these delays out' })),
  setting: Type.Optional(
    Type.String({ description: 'The setting that led to it, as `name=value`' }),
  ),
  hasOnlyEmptyTopics: Type.Optional(
    Type.Boolean({ description: 'Its topics had no records, so the client has missed none' }),
  ),
});

const OBSERVATIONS_SCHEMA = {
  description:
    'Internal, and may change: the facts that one broker contributes to the answer of its cluster',
};

const Report = Type.Object({
  text: Type.String({ description: 'The whole report. Empty if there is nothing to report' }),
  reset: Type.String({ description: 'The text of `explain/reset`' }),
  /** The injected faults, each with the number of requests that it has hit. */
  faults: Type.Array(Type.Object({ text: Type.String(), hits: Type.Integer() })),
  harms: Type.Array(Harm, {
    description: 'What has happened to clients, the most important first',
  }),
  observations: Type.Optional(Type.Unsafe<readonly HarmObservations[]>(OBSERVATIONS_SCHEMA)),
  races: Type.Array(
    Type.Object({
      timeMs: Type.Number(),
      delay: Type.String(),
      clientId: Type.String(),
      cause: Type.String(),
      evidence: Type.String({ description: 'What the client did next' }),
      remedy: Type.String(),
      suspicion: Type.Union([
        Type.Literal('likely'),
        Type.Literal('possible'),
        Type.Literal('unlikely'),
      ]),
    }),
    { description: 'The delays of the worst case that clients have met, the latest first' },
  ),
  errors: Type.Array(Type.Object({ timeMs: Type.Number(), text: Type.String() })),
  denials: Type.Array(Type.String(), {
    description: 'What the ACLs have refused, each with the ACL that is missing or that denies',
  }),
  causes: Type.Array(Type.Object({ rank: Type.Integer(), text: Type.String() }), {
    description: 'At most one of each broker. The text has the first one',
  }),
  risks: Type.Array(Type.String(), {
    description: 'What the requests show that may do harm in production',
  }),
  gaps: Type.Array(Type.String(), { description: 'Why the report may lack something' }),
});

function requireSingleParameter(parameters: object): void {
  if (Object.keys(parameters).length === 1) return;
  throw new Failure(
    'invalid',
    'give one parameter: group=billing, transactionalId=payments or topic=orders',
  );
}

export const EXPLAIN_OPERATIONS = [
  defineOperation({
    method: 'GET',
    path: 'explain',
    summary: 'Why a consumer gets nothing, a group keeps rebalancing or a transaction stays open',
    description:
      'Takes exactly one parameter. For a group, the broker observes the requests of its members for one to several seconds.',
    isMutating: false,
    parameters: {
      group: Type.Optional(Type.String()),
      transactionalId: Type.Optional(Type.String()),
      topic: Type.Optional(Type.String()),
    },
    example: { parameters: { topic: 'orders' } },
    responseSchema: Type.Object({
      text: Type.String({
        description: 'The whole explanation in one paragraph, the most likely cause first',
      }),
      summary: Type.Optional(
        Type.Object(
          {
            text: Type.String(),
            withoutFigures: Type.String({ description: 'The same without the lag and the rates' }),
          },
          { description: 'The sentence before the causes, such as the progress of a group' },
        ),
      ),
      causes: Type.Array(Cause),
      doubt: Type.Optional(
        Type.String({ description: 'A sentence that says that no certain cause was found' }),
      ),
      checked: Type.Optional(
        Type.Array(Type.String(), { description: 'What was checked, if no cause is certain' }),
      ),
      unseen: Type.Optional(
        Type.Array(Type.String(), { description: 'What could not be checked' }),
      ),
    }),
    run: (laboratory, { parameters }) => {
      requireSingleParameter(parameters);
      if (isCoordinatedByOtherBroker(parameters, laboratory.services)) {
        return explainErrorsSentToClients(parameters, laboratory.running);
      }
      return laboratory.explain(parameters);
    },
    runOnExternalKafka: (kafka, { parameters }) => {
      requireSingleParameter(parameters);
      return explainViaKafkaProtocol(parameters, kafka);
    },
    merge: (responses) => mergeExplanations(responses),
  }),
  defineOperation({
    method: 'GET',
    path: 'explain/reset',
    summary: 'What the latest reset, restore or clear did to the clients that stayed connected',
    description: 'Starts the recording of requests.',
    isMutating: false,
    responseSchema: Type.Object({
      text: Type.String({
        description: 'The causes and the clients in one paragraph. Empty if no client was affected',
      }),
      causes: Type.Array(Cause, { description: 'The problems from which clients do not recover' }),
      recoveries: Type.Array(Type.Object({ nodeId: Type.Integer(), id: Type.Integer() }), {
        description: 'The recorded requests that failed because of the reset or the clear',
      }),
    }),
    run: async (laboratory) =>
      explainReset(laboratory.running, (await laboratory.requests()).list()),
    merge: mergeResetExplanations,
  }),
  defineOperation({
    method: 'GET',
    path: 'report',
    summary:
      'Why a test may have failed: faults, harm to clients, the last errors of clients, and the most likely cause',
    description: 'Starts the recording of requests.',
    isMutating: false,
    unresponsiveNodeTimeoutSeconds: 10,
    waitsForAckedChanges: ({ explainMs }: ReportOptions) => explainMs !== 0,
    parameters: {
      sinceMs: Type.Optional(
        Type.Integer({
          description: 'The start of the test, in milliseconds since the Unix epoch',
        }),
      ),
      explainMs: Type.Optional(
        Type.Integer({
          minimum: 0,
          maximum: 600_000,
          description: `No explanation begins after this time. Default: ${DEFAULT_EXPLAIN_TIMEOUT_MS}`,
        }),
      ),
    },
    example: { parameters: { explainMs: 0 } },
    responseSchema: Report,
    run: (laboratory, { parameters }) => buildBrokersReport([laboratory], parameters),
    merge: mergeReportParts,
  }),
];
