/** The settings and the mode that apply to a subject. */
import type { Config, Mode } from '../entities.ts';
import { notPermitted } from '../errors.ts';
import { type RegistryState, scopesOf } from '../state/registry-state.ts';
import { contextOf, prefixOf } from '../subject.ts';

export const DEFAULT_MODE: Mode = 'READWRITE';

const INHERITED = new Set<string>([
  'normalize',
  'validateFields',
  'validateNewSchemas',
  'validateRules',
  'compatibilityPolicy',
  'compatibilityGroup',
] satisfies (keyof Config)[]);

/**
 * The config of a subject inherits the switches, the policy and the group from the default context, but no metadata, rules or
 * level. A subject without a config has the config of the next wider scope.
 */
export function configInScope(state: RegistryState, subject: string | undefined): Config {
  const own = subject === undefined ? undefined : state.config(subject);
  if (own !== undefined) {
    const inherited = Object.entries(state.config(undefined) ?? {}).filter(([name]) => INHERITED.has(name));
    return { ...Object.fromEntries(inherited), ...state.defaults, ...own };
  }
  for (const scope of scopesOf(subject)) {
    const config = state.config(scope);
    if (config !== undefined) return { ...state.defaults, ...config };
  }
  return state.defaults;
}

/** The config that is set for this scope itself. The default context always has one. */
export function ownConfig(state: RegistryState, subject: string | undefined): Config | undefined {
  const config = state.config(subject);
  return config === undefined && subject !== undefined ? undefined : { ...state.defaults, ...config };
}

/** Whether new schemas need valid defaults, and references to schemas that are not deleted. */
export const validatesNew = ({ validateNewSchemas = true }: Config): boolean => validateNewSchemas;

export function modeInScope(state: RegistryState, subject: string | undefined): Mode {
  for (const scope of scopesOf(subject)) {
    const mode = state.mode(scope);
    if (mode !== undefined) return mode;
  }
  return DEFAULT_MODE;
}

/** In these modes, schemas come from another registry, which has checked them. */
export const isImporting = (mode: Mode): boolean => mode === 'IMPORT' || mode === 'FORWARD';

const place = (subject: string): string => `Subject ${subject} in context ${prefixOf(contextOf(subject))}`;

export function requireWritable(state: RegistryState, subject: string): Mode {
  const mode = modeInScope(state, subject);
  if (mode === 'READONLY' || mode === 'READONLY_OVERRIDE') throw notPermitted(`${place(subject)} is in read-only mode`);
  return mode;
}

export function requireRegistrable(state: RegistryState, subject: string, hasId: boolean): Mode {
  const mode = requireWritable(state, subject);
  if (hasId && !isImporting(mode)) throw notPermitted(`${place(subject)} is not in import mode`);
  if (!hasId && mode !== 'READWRITE') throw notPermitted(`${place(subject)} is not in read-write mode`);
  return mode;
}
