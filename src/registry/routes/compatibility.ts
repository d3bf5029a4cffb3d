/** Routes that check a schema without registering it. */
import type { SchemaVersion } from '../entities.ts';
import { invalidSchemaError, versionNotFoundError } from '../errors.ts';
import { findSubjectIncompatibilities } from '../schemas/compatibility.ts';
import { LATEST_VERSION } from '../schemas/look-ups.ts';
import { buildCandidateSchema } from '../schemas/matching.ts';
import { isInvalidSchemaError } from '../schemas/parsing.ts';
import { getEffectiveConfig, shouldValidateNewSchemas } from '../schemas/settings.ts';
import { type RouteRequest, type RegistryRoute, parseVersionParameter } from './route.ts';
import { parseSchemaRequest, shouldNormalize } from './subjects.ts';

async function checkCompatibility(request: RouteRequest, versions: readonly SchemaVersion[]) {
  const isVerbose = request.query.getBoolean('verbose');
  const messages = await collectIncompatibilityMessages(request, versions).catch(
    (error: unknown) => {
      if (isVerbose && isInvalidSchemaError(error)) return [error.message];
      throw error as Error;
    },
  );

  return { is_compatible: messages.length === 0, ...(isVerbose ? { messages } : {}) };
}

async function collectIncompatibilityMessages(
  request: RouteRequest,
  versions: readonly SchemaVersion[],
): Promise<readonly string[]> {
  const { registry, state, subject } = request;
  const { parser } = registry;
  const content = parseSchemaRequest(request);
  const config = getEffectiveConfig(state, subject);
  if (content.schema.trim() === '') throw invalidSchemaError('Empty schema');

  const parsedSchema = await parser.parse(state, subject, content, {
    isNew: shouldValidateNewSchemas(config),
  });
  const candidate = await buildCandidateSchema(
    parser,
    state,
    subject,
    parsedSchema,
    shouldNormalize(request),
  );

  return findSubjectIncompatibilities({ candidate, config, versions, parser, state });
}

const listLiveVersions = ({ state, subject }: RouteRequest): readonly SchemaVersion[] =>
  state.getVersions(subject).filter(({ isDeleted }) => !isDeleted);

export const COMPATIBILITY_ROUTES: readonly RegistryRoute[] = [
  {
    method: 'POST',
    path: '/compatibility/subjects/{subject}/versions',
    requiredPermission: 'read',
    handle: (request) => checkCompatibility(request, listLiveVersions(request)),
  },
  {
    method: 'POST',
    path: '/compatibility/subjects/{subject}/versions/{version}',
    requiredPermission: 'read',
    handle(request) {
      const version = parseVersionParameter(request);
      const liveVersions = listLiveVersions(request);
      const selectedVersions =
        version === LATEST_VERSION
          ? liveVersions.slice(-1)
          : liveVersions.filter((candidate) => candidate.version === version);
      if (selectedVersions.length === 0 && version !== LATEST_VERSION) {
        throw versionNotFoundError(version);
      }

      return checkCompatibility(request, selectedVersions);
    },
  },
];
