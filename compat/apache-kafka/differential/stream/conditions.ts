/**
 * Conditions under which two responses in a stream may differ. Each function receives the request and both responses, after all
 * other accepted differences were removed.
 */
import { errorsIn } from '../../failures.ts';
import type { Plain } from '../plain.ts';
import type { StreamRequest } from './request.ts';

export type AnswersDiffer = (request: StreamRequest, kafka: Plain, blumfeld: Plain) => boolean;

export interface GroupView {
  /** A classic group without members counts as `none`. */
  readonly type: 'none' | 'classic' | 'consumer';
  /** Those of a consumer group. */
  readonly members: readonly {
    readonly memberId: string;
    readonly instanceId?: string | null;
    readonly rackId?: string | null;
  }[];
  /** Whether the target assignment certainly fits the members and topics. */
  readonly isAssignmentCurrent: boolean;
}

export type Body = { readonly [name: string]: unknown };

/** `body` has values in place of its symbols. */
export type GroupRequestCondition = (body: Body, group: GroupView) => boolean;

const UNKNOWN_SERVER_ERROR = /"errorCode":-1\b/;
const ONE_OF_SEVERAL = /Invalid value|must be|is not a |Unknown|Cannot update these|Can't /;
const MESSAGE = /"errorMessage":"(?:[^"\\]|\\.)*"/g;
/** Matches one resource in the response to ListConfigResources. */
const RESOURCE = /\{[^{}]*"resourceName"[^{}]*\}/g;
const GROUP = /"resourceType":32\b/;
const BROKER = /"resourceType":4\b/;
const OFFSET = /"offset":"(\d+)"/g;
const GROUPS_WAIT = new Set(['joinGroup', 'syncGroup']);

const messagesOf = (answer: Plain): readonly string[] => JSON.stringify(answer).match(MESSAGE) ?? [];
const resourcesOf = (answer: Plain): readonly string[] => JSON.stringify(answer).match(RESOURCE) ?? [];
const offsetsOf = (answer: Plain): readonly number[] =>
  [...JSON.stringify(answer).matchAll(OFFSET)].map(([, offset]) => Number(offset));

export const endsBeforeTheLog: AnswersDiffer = ({ body }, kafka, blumfeld) => {
  if (body.isolationLevel !== 1) return false;
  const theirs = offsetsOf(kafka);
  const ours = offsetsOf(blumfeld);
  const others = [kafka, blumfeld].map((answer) => JSON.stringify(answer).replaceAll(OFFSET, ''));
  return others[0] === others[1] && theirs.every((offset, i) => offset <= (ours[i] ?? -1));
};

export const isNeverAnswered: AnswersDiffer = ({ api }, kafka, blumfeld) =>
  kafka === 'silence' && blumfeld !== 'silence' && !GROUPS_WAIT.has(api);

export const hasNoSuchIsolationLevel: AnswersDiffer = ({ body }) =>
  body.isolationLevel !== undefined && body.isolationLevel !== 0 && body.isolationLevel !== 1;

export const cursorOverflows: AnswersDiffer = (_request, kafka) =>
  /"nextCursor":\{[^}]*"partitionIndex":-/.test(JSON.stringify(kafka));

export const isBoundedByOthers: AnswersDiffer = ({ api, body }, kafka) =>
  /^(?:alter|incrementalAlter)Configs$/.test(api) &&
  BROKER.test(JSON.stringify(body)) &&
  /Dynamic thread count update|could not be found|must be (?:less|greater) than/.test(JSON.stringify(kafka));

export const hasNoSuchOperation: AnswersDiffer = ({ body }) => /"configOperation":(?:-1|4|9)\b/.test(JSON.stringify(body));

export const failsUnexpectedly: AnswersDiffer = (_request, kafka, blumfeld) =>
  UNKNOWN_SERVER_ERROR.test(JSON.stringify(kafka)) && !UNKNOWN_SERVER_ERROR.test(JSON.stringify(blumfeld));

export const listsMoreGroups: AnswersDiffer = (_request, kafka, blumfeld) => {
  const theirs = resourcesOf(kafka);
  const ours = resourcesOf(blumfeld);
  if (errorsIn(kafka).join() !== errorsIn(blumfeld).join()) return false;
  return theirs.every((one) => ours.includes(one)) && ours.every((one) => theirs.includes(one) || GROUP.test(one));
};

export const namesAnotherConfig: AnswersDiffer = ({ api, body }, kafka, blumfeld) => {
  if (!api.endsWith('Configs') || !/"resourceType":4\b[^\]]*"configs":\[\{[^\]]*\},\{/.test(JSON.stringify(body))) return false;
  if (JSON.stringify(kafka).replaceAll(MESSAGE, '') !== JSON.stringify(blumfeld).replaceAll(MESSAGE, '')) return false;
  const first = messagesOf(kafka);
  const second = messagesOf(blumfeld);
  return first.every((text, i) => text === second[i] || (ONE_OF_SEVERAL.test(text) && ONE_OF_SEVERAL.test(second[i] ?? '')));
};
