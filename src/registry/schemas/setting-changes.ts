/** Decides which records change configs and modes. */
import { validateRuleSet } from '../contracts.ts';
import type { RegistryConfig, RegistryMode } from '../entities.ts';
import {
  invalidCompatibilityLevelError,
  invalidModeError,
  referenceExistsError,
  operationNotPermittedError,
  subjectNotFoundError,
} from '../errors.ts';
import { omitUndefined, type JsonRecord } from '../json.ts';
import { serializeRecordKey } from '../state/record-key.ts';
import {
  CONFIG_FIELD_PARSERS,
  parseConfig,
  parseCompatibilityLevel,
  parseMode,
} from '../state/record-value.ts';
import type { RegistryState } from '../state/registry-state.ts';
import { GLOBAL_CONTEXT_PREFIX, isContextOnlySubject, isSubjectInScope } from '../subject.ts';
import type { NewRecord } from '../topic/schemas-topic.ts';
import { buildKeyTombstones, buildRemovalRecords } from './deletion.ts';
import type { RegistryChange } from './registration.ts';
import {
  DEFAULT_MODE,
  getEffectiveMode,
  getExplicitConfig,
  requireWritableSubject,
} from './settings.ts';

/**
 * The field with the compatibility level in `PUT /config` requests. Stored configs call it
 * `compatibilityLevel`.
 */
const LEVEL_FIELD = 'compatibility';

/**
 * Returns the record that updates a config, and the resulting config. Without a subject, that of
 * the default context changes. Fields that the request leaves out stay unchanged.
 */
export function changeConfig(
  state: RegistryState,
  subject: string | undefined,
  request: JsonRecord,
): RegistryChange<RegistryConfig> {
  const level = request[LEVEL_FIELD];
  if (level !== undefined && level !== null && parseCompatibilityLevel(level) === undefined) {
    throw invalidCompatibilityLevelError();
  }
  requireWritableSubject(state, subject ?? '');

  const requestedFields: JsonRecord = { ...request, compatibilityLevel: level };
  const changedNames = Object.keys(CONFIG_FIELD_PARSERS).filter(
    (name) => requestedFields[name] !== undefined,
  );
  const requestedConfig = parseConfig(requestedFields);
  validateRuleSet(requestedConfig.defaultRuleSet);
  validateRuleSet(requestedConfig.overrideRuleSet);

  const unchangedEntries = Object.entries(state.getConfig(subject) ?? {}).filter(
    ([name]) => !changedNames.includes(name),
  );
  const config = parseConfig({ ...Object.fromEntries(unchangedEntries), ...requestedConfig });

  const value = JSON.stringify(omitUndefined({ subject, ...config }));
  return {
    records: [{ key: serializeRecordKey({ keytype: 'CONFIG', subject }), value }],
    result: config,
  };
}

export function deleteConfig(
  state: RegistryState,
  subject: string | undefined,
): RegistryChange<RegistryConfig> {
  const config = getExplicitConfig(state, subject);
  if (config === undefined) throw subjectNotFoundError(subject ?? '');
  requireWritableSubject(state, subject ?? '');
  return { records: buildKeyTombstones(state, { keytype: 'CONFIG', subject }), result: config };
}

export function changeMode(
  state: RegistryState,
  subject: string | undefined,
  requestedMode: unknown,
  isForced: boolean,
): RegistryChange<RegistryMode | null> {
  const mode = requestedMode === null ? null : parseMode(requestedMode);
  if (mode === undefined) throw invalidModeError();
  if (mode === 'FORWARD' && subject !== GLOBAL_CONTEXT_PREFIX) {
    throw invalidModeError('Forward mode only supported on global level');
  }

  const mustClearScope =
    mode === 'IMPORT' && getEffectiveMode(state, subject) !== 'IMPORT' && !isForced;
  const value = mode === null ? null : JSON.stringify(omitUndefined({ subject, mode }));
  const modeRecord = { key: serializeRecordKey({ keytype: 'MODE', subject }), value };
  const clearRecords = mustClearScope ? buildClearRecords(state, subject ?? '') : [];
  return { records: [...clearRecords, modeRecord], result: mode };
}

/**
 * Prepares a subject or context for IMPORT mode. Imported schemas keep their ids, so it must
 * contain no other schemas: live versions are an error, and soft-deleted ones are deleted
 * permanently.
 */
function buildClearRecords(state: RegistryState, scope: string): readonly NewRecord[] {
  const subjects = state.expandSubjectOrContext(scope);
  const versions = subjects.flatMap((subject) => state.getVersions(subject));
  if (versions.some(({ isDeleted }) => !isDeleted)) {
    throw operationNotPermittedError('Cannot import since found existing subjects');
  }

  for (const { subject, version } of versions) {
    const referrers = state.listReferrers(subject, version);
    const hasOutsideReferrer = referrers.some((referrer) => !subjects.includes(referrer.subject));
    if (hasOutsideReferrer) throw referenceExistsError(subject, version);
  }

  if (versions.length === 0) return [];
  // The scope keeps its mode and config.
  return buildRemovalRecords(state, scope, versions, { removesSubject: false });
}

/**
 * Returns the tombstones that delete a mode, and the previous mode. With `isRecursive`, also
 * deletes the modes of all subjects in the context.
 */
export function deleteMode(
  state: RegistryState,
  subject: string | undefined,
  isRecursive: boolean,
): RegistryChange<RegistryMode | undefined> {
  const mode = state.getMode(subject) ?? (subject === undefined ? DEFAULT_MODE : undefined);
  if (mode === undefined && !isRecursive) throw subjectNotFoundError(subject ?? '');

  const scope = subject ?? '';
  const candidateSubjects =
    isRecursive && isContextOnlySubject(scope) ? state.listSubjectsWithMode() : [];
  const nestedSubjects = candidateSubjects.filter(
    (targetSubject) => targetSubject !== scope && isSubjectInScope(scope, targetSubject),
  );

  const records = [subject, ...nestedSubjects].flatMap((targetSubject) =>
    buildKeyTombstones(state, { keytype: 'MODE', subject: targetSubject }),
  );
  return { records, result: mode };
}
