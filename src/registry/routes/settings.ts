/** Routes of configs and modes. Without a subject, they apply to the default context. */
import {
  invalidSubjectError,
  subjectCompatibilityNotSetError,
  subjectModeNotConfiguredError,
} from '../errors.ts';
import { omitUndefined, type JsonRecord } from '../json.ts';
import { forbiddenError } from '../permissions.ts';
import { changeConfig, changeMode, deleteConfig, deleteMode } from '../schemas/setting-changes.ts';
import {
  getEffectiveConfig,
  DEFAULT_MODE,
  getEffectiveMode,
  getExplicitConfig,
} from '../schemas/settings.ts';
import { parseConfig } from '../state/record-value.ts';
import { GLOBAL_CONTEXT_PREFIX, isContextOnlySubject, isValidSubject } from '../subject.ts';
import type { RouteRequest, RegistryRoute } from './route.ts';

/**
 * The subject or context whose setting the request addresses; undefined for the default context.
 * Throws if the name is invalid.
 */
function parseScope({ subject }: RouteRequest): string | undefined {
  if (!isValidSubject(subject, { isSettingScope: true })) throw invalidSubjectError(subject);
  return subject === '' ? undefined : subject;
}

/**
 * Returns the request's scope. For a subject, throws unless the client may read its schemas. All
 * clients may read the settings of a context.
 */
function requireReadableScope(request: RouteRequest): string | undefined {
  const scope = parseScope(request);
  if (scope !== undefined && !isContextOnlySubject(scope) && !request.canRead(scope)) {
    throw forbiddenError(scope);
  }
  return scope;
}

const CONFIG_ROUTES: readonly Omit<RegistryRoute, 'path'>[] = [
  {
    method: 'GET',
    handle(request) {
      const { state, query } = request;
      const scope = requireReadableScope(request);

      const isGlobal = scope === GLOBAL_CONTEXT_PREFIX;
      const config =
        query.getBoolean('defaultToGlobal') || isGlobal
          ? getEffectiveConfig(state, scope)
          : getExplicitConfig(state, scope);
      if (config === undefined) throw subjectCompatibilityNotSetError(request.subject);
      return parseConfig(config as JsonRecord);
    },
  },
  {
    method: 'PUT',
    requiredPermission: 'configure',
    async handle(request) {
      const { registry, body } = request;
      const scope = parseScope(request);
      const { compatibilityLevel, ...otherSettings } = await registry.applyChange((state) =>
        changeConfig(state, scope, body),
      );
      return omitUndefined({ ...otherSettings, compatibility: compatibilityLevel });
    },
  },
  {
    method: 'DELETE',
    requiredPermission: 'configure',
    async handle(request) {
      const scope = parseScope(request);
      const deletedConfig = await request.registry.applyChange((state) =>
        deleteConfig(state, scope),
      );
      return parseConfig(deletedConfig as JsonRecord);
    },
  },
];

const MODE_ROUTES: readonly Omit<RegistryRoute, 'path'>[] = [
  {
    method: 'GET',
    handle(request) {
      const { state, query } = request;
      const scope = requireReadableScope(request);

      const hasDefaultMode = scope === undefined || scope === GLOBAL_CONTEXT_PREFIX;
      const scopeMode = state.getMode(scope) ?? (hasDefaultMode ? DEFAULT_MODE : undefined);
      const mode = query.getBoolean('defaultToGlobal') ? getEffectiveMode(state, scope) : scopeMode;
      if (mode === undefined) throw subjectModeNotConfiguredError(request.subject);
      return { mode };
    },
  },
  {
    method: 'PUT',
    requiredPermission: 'configure',
    async handle(request) {
      const { registry, query, body } = request;
      const scope = parseScope(request);

      const mode = await registry.applyChange((state) =>
        changeMode(state, scope, body['mode'], query.getBoolean('force')),
      );
      return { mode };
    },
  },
  {
    method: 'DELETE',
    requiredPermission: 'configure',
    async handle(request) {
      const { registry, query } = request;
      const scope = parseScope(request);

      const mode = await registry.applyChange((state) =>
        deleteMode(state, scope, query.getBoolean('recursive')),
      );
      return omitUndefined({ mode });
    },
  },
];

export const SETTING_ROUTES: readonly RegistryRoute[] = [
  ...CONFIG_ROUTES.flatMap((route) =>
    ['/config', '/config/{subject}'].map((path) => ({ ...route, path })),
  ),
  ...MODE_ROUTES.flatMap((route) =>
    ['/mode', '/mode/{subject}'].map((path) => ({ ...route, path })),
  ),
];
