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
 * The config of a subject inherits `INHERITED_FIELDS` from the default context, but no metadata,
 * rules or level. A subject without a config has the config of the next wider scope.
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

/** Whether new schemas need valid defaults, and references to schemas that are not deleted. */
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
