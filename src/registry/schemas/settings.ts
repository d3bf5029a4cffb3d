/** The settings and the mode that apply to a subject. */
import type { RegistryConfig, RegistryMode } from '../entities.ts';
import { operationNotPermittedError } from '../errors.ts';
import { type RegistryState, listSettingScopes } from '../state/registry-state.ts';
import { getSubjectContext, toContextPrefix } from '../subject.ts';

export const DEFAULT_MODE: RegistryMode = 'READWRITE';

const INHERITED_FIELDS = new Set<string>([
  'normalize',
  'validateFields',
  'validateNewSchemas',
  'validateRules',
  'compatibilityPolicy',
  'compatibilityGroup',
] satisfies (keyof RegistryConfig)[]);

/**
 * The config that applies to a subject. If the subject has one of its own, it inherits only
 * `INHERITED_FIELDS` from the default context. Otherwise it gets the whole config of the nearest
 * wider scope that has one, such as its context. `state.defaults` supplies a missing level.
 */
export function getEffectiveConfig(
  state: RegistryState,
  subject: string | undefined,
): RegistryConfig {
  const subjectConfig = subject === undefined ? undefined : state.getConfig(subject);
  if (subjectConfig !== undefined) {
    const inheritedEntries = Object.entries(state.getConfig(undefined) ?? {}).filter(([name]) =>
      INHERITED_FIELDS.has(name),
    );
    return { ...Object.fromEntries(inheritedEntries), ...state.defaults, ...subjectConfig };
  }

  for (const scope of listSettingScopes(subject)) {
    const config = state.getConfig(scope);
    if (config !== undefined) return { ...state.defaults, ...config };
  }
  return state.defaults;
}

/** The config that is set for this scope itself. The default context always has one. */
export function getExplicitConfig(
  state: RegistryState,
  subject: string | undefined,
): RegistryConfig | undefined {
  const config = state.getConfig(subject);
  if (config === undefined && subject !== undefined) return undefined;
  return { ...state.defaults, ...config };
}

/**
 * Whether new schemas get the strict checks: valid default values, and no references to
 * soft-deleted versions. On by default.
 */
export const shouldValidateNewSchemas = ({ validateNewSchemas = true }: RegistryConfig): boolean =>
  validateNewSchemas;

export function getEffectiveMode(state: RegistryState, subject: string | undefined): RegistryMode {
  for (const scope of listSettingScopes(subject)) {
    const mode = state.getMode(scope);
    if (mode !== undefined) return mode;
  }
  return DEFAULT_MODE;
}

/** In these modes, schemas come from another registry, which has checked them. */
export const isImporting = (mode: RegistryMode): boolean => mode === 'IMPORT' || mode === 'FORWARD';

const describeSubject = (subject: string): string =>
  `Subject ${subject} in context ${toContextPrefix(getSubjectContext(subject))}`;

export function requireWritableSubject(state: RegistryState, subject: string): RegistryMode {
  const mode = getEffectiveMode(state, subject);
  if (mode === 'READONLY' || mode === 'READONLY_OVERRIDE') {
    throw operationNotPermittedError(`${describeSubject(subject)} is in read-only mode`);
  }
  return mode;
}

export function requireModeAllowingRegistration(
  state: RegistryState,
  subject: string,
  hasId: boolean,
): RegistryMode {
  const mode = requireWritableSubject(state, subject);
  if (hasId && !isImporting(mode)) {
    throw operationNotPermittedError(`${describeSubject(subject)} is not in import mode`);
  }
  if (!hasId && mode !== 'READWRITE') {
    throw operationNotPermittedError(`${describeSubject(subject)} is not in read-write mode`);
  }
  return mode;
}
