/** Routes of subjects and their versions. */
import { parseSchemaMetadata, parseRuleSet, validateRuleSet } from '../contracts.ts';
import type { SchemaContent, SchemaVersion } from '../entities.ts';
import {
  invalidSchemaError,
  invalidSubjectError,
  RegistryError,
  schemaNotFoundError,
  subjectNotFoundError,
} from '../errors.ts';
import type { SchemaType } from '../formats/format.ts';
import { asInteger, isObject, asString } from '../json.ts';
import { forbiddenError } from '../permissions.ts';
import { deleteSubject, deleteVersion } from '../schemas/deletion.ts';
import {
  expandSubjectAcrossContexts,
  hasVersions,
  listSubjectsWithPrefix,
  requireVersion,
} from '../schemas/look-ups.ts';
import { lookUpSchema } from '../schemas/matching.ts';
import { isInvalidSchemaError } from '../schemas/parsing.ts';
import { getEffectiveConfig } from '../schemas/settings.ts';
import { parseReferences } from '../state/record-value.ts';
import {
  getSubjectContext,
  ALL_CONTEXTS_PREFIX,
  isValidSubject,
  resolveRelativeSubject,
} from '../subject.ts';
import {
  RawTextResponse,
  type RouteRequest,
  toSchemaResponse,
  toVersionResponse,
  formatSchemaText,
  type RegistryRoute,
  parseVersionParameter,
  qualifyReferencesIfRequested,
} from './route.ts';
import { refuseTagChanges, refuseTagSearch } from './tag-requests.ts';

/**
 * The schema in the body of a request. The client must be able to read the schemas to which it
 * refers.
 */
export function parseSchemaRequest({ body, subject, canRead }: RouteRequest): SchemaContent {
  const { schema } = body;
  // Refuses a schema that is sent as JSON instead of a string. It must not be treated as an empty
  // text, which means the schema of the previous version.
  if (typeof schema === 'object' && schema !== null) {
    throw new RegistryError(
      400,
      'The field schema has to be a string that contains the schema, not JSON itself',
    );
  }
  if (isObject(body['references'])) {
    throw new RegistryError(400, 'The field references has to be an array');
  }

  const references = parseReferences(body['references']);
  const unreadableSubject = references
    .map((reference) => resolveRelativeSubject(subject, reference.subject))
    .find((referencedSubject) => !canRead(referencedSubject));
  if (unreadableSubject !== undefined) throw forbiddenError(unreadableSubject);

  return {
    schemaType: (asString(body['schemaType']) ?? 'AVRO') as SchemaType,
    references,
    metadata: parseSchemaMetadata(body['metadata']),
    ruleSet: validateRuleSet(parseRuleSet(body['ruleSet'])),
    schema: String(schema ?? ''),
  };
}

/**
 * Reads an integer from the body. Refuses values above 2^31-1, because clients store ids in 32
 * bits.
 */
function readInt32Field({ body }: RouteRequest, name: 'id' | 'version'): number | undefined {
  const value = asInteger(body[name]);
  if (value !== undefined && value > 2 ** 31 - 1) {
    throw new RegistryError(400, `The ${name} ${value} is larger than 2^31-1`);
  }
  return value;
}

export const shouldNormalize = ({ query, state, subject }: RouteRequest): boolean =>
  query.getBoolean('normalize') || getEffectiveConfig(state, subject).normalize === true;

const shouldIncludeDeleted = (request: RouteRequest): boolean =>
  request.query.getBoolean('deleted') || request.query.getBoolean('deletedOnly');

function findRequestedVersion(request: RouteRequest): SchemaVersion {
  const { state, subject, query } = request;
  const version = parseVersionParameter(request);
  const includesDeleted = query.getBoolean('deleted');
  const schemaVersion = requireVersion(state, subject, version, { includesDeleted });

  // Refuses `format=logical` instead of ignoring it like an unknown format, because Confluent's
  // registry would return a converted schema.
  if (query.getString('format')?.toLowerCase() === 'logical') {
    throw invalidSchemaError(
      'This registry does not support format=logical; leave it out to get the schema as it was registered',
    );
  }
  return schemaVersion;
}

export const SUBJECT_ROUTES: readonly RegistryRoute[] = [
  {
    method: 'GET',
    path: '/subjects',
    handle({ state, query, canRead }) {
      const isIncluded = (subject: string): boolean => {
        const isDeleted = state.getVersions(subject).every((version) => version.isDeleted);
        if (query.getBoolean('deletedOnly')) return isDeleted;
        return query.getBoolean('deleted') || !isDeleted;
      };

      const subjects = listSubjectsWithPrefix(
        state,
        query.getString('subjectPrefix') ?? ALL_CONTEXTS_PREFIX,
      );
      return query.paginate(subjects.filter((subject) => isIncluded(subject) && canRead(subject)));
    },
  },
  {
    method: 'POST',
    path: '/subjects/{subject}',
    requiredPermission: 'read',
    async handle(request) {
      const { state, registry, query } = request;
      const content = parseSchemaRequest(request);
      const includesDeleted = query.getBoolean('deleted');
      if (content.schema.trim() === '') {
        throw schemaOrSubjectNotFoundError(request, includesDeleted);
      }

      for (const subject of expandSubjectAcrossContexts(state, request.subject)) {
        const lookup = {
          subject,
          content,
          shouldNormalize: shouldNormalize(request),
          includesDeleted,
          config: getEffectiveConfig(state, subject),
        };

        try {
          const schemaVersion = await lookUpSchema(registry.parser, state, lookup);
          if (schemaVersion !== undefined) {
            return toVersionResponse(schemaVersion, await formatSchemaText(request, schemaVersion));
          }
        } catch (error) {
          // Skips another context in which the schema is invalid, since its references may not
          // exist there.
          if (subject === request.subject || !isInvalidSchemaError(error)) throw error;
        }
      }

      throw schemaOrSubjectNotFoundError(request, includesDeleted);
    },
  },
  {
    method: 'DELETE',
    path: '/subjects/{subject}',
    requiredPermission: 'delete',
    handle: ({ registry, subject, query }) =>
      registry.applyChange((state) => deleteSubject(state, subject, query.getBoolean('permanent'))),
  },
  {
    method: 'GET',
    path: '/subjects/{subject}/versions',
    requiredPermission: 'read',
    handle(request) {
      const { state, subject, query } = request;
      if (!hasVersions(state, subject, { includesDeleted: shouldIncludeDeleted(request) })) {
        throw subjectNotFoundError(subject);
      }

      const versions = state.getVersions(subject);
      if (query.getBoolean('deletedAsNegative')) {
        return query.paginate(
          versions.map(({ version, isDeleted }) => (isDeleted ? -version : version)),
        );
      }

      const selectedVersions = versions.filter(({ isDeleted }) =>
        query.getBoolean('deletedOnly') ? isDeleted : query.getBoolean('deleted') || !isDeleted,
      );
      return query.paginate(selectedVersions.map(({ version }) => version));
    },
  },
  {
    method: 'POST',
    path: '/subjects/{subject}/versions',
    requiredPermission: 'register',
    async handle(request) {
      const { registry, subject, query } = request;
      const content = parseSchemaRequest(request);
      if (!isValidSubject(subject)) throw invalidSubjectError(subject);
      await refuseTagChanges(request, content);

      const id = readInt32Field(request, 'id');
      const registeredVersion = await registry.register({
        subject,
        content,
        shouldNormalize: shouldNormalize(request),
        force: query.getBoolean('force'),
        id: id === undefined || id < 0 ? undefined : id,
        version: readInt32Field(request, 'version') ?? 0,
      });

      const state = await registry.readState();
      const schemaText = await formatSchemaText(
        { ...request, state },
        { ...registeredVersion, timestamp: 0 },
      );
      return {
        id: registeredVersion.id,
        version: registeredVersion.version,
        ...toSchemaResponse(registeredVersion, schemaText),
      };
    },
  },
  {
    method: 'GET',
    path: '/subjects/{subject}/versions/{version}',
    requiredPermission: 'read',
    async handle(request) {
      const schemaVersion = findRequestedVersion(request);
      refuseTagSearch(request, schemaVersion);

      return toVersionResponse(
        qualifyReferencesIfRequested(request, schemaVersion),
        await formatSchemaText(request, schemaVersion),
      );
    },
  },
  {
    method: 'DELETE',
    path: '/subjects/{subject}/versions/{version}',
    requiredPermission: 'delete',
    handle(request) {
      const version = parseVersionParameter(request);
      return request.registry.applyChange((state) =>
        deleteVersion(state, request.subject, version, request.query.getBoolean('permanent')),
      );
    },
  },
  {
    method: 'GET',
    path: '/subjects/{subject}/versions/{version}/schema',
    requiredPermission: 'read',
    async handle(request) {
      const schemaVersion = findRequestedVersion(request);
      return new RawTextResponse(await formatSchemaText(request, schemaVersion));
    },
  },
  {
    method: 'GET',
    path: '/subjects/{subject}/versions/{version}/referencedby',
    requiredPermission: 'read',
    handle(request) {
      const { state, query } = request;
      const { subject, version } = requireVersion(
        state,
        request.subject,
        parseVersionParameter(request),
        { includesDeleted: true },
      );

      const referrers = state
        .listReferrers(subject, version)
        .filter(({ isDeleted }) => query.getBoolean('deleted') || !isDeleted);

      // An id is listed once for each context, because contexts number their schemas separately.
      const idByContextAndId = new Map(
        referrers.map((referrer) => [
          `${getSubjectContext(referrer.subject)} ${referrer.id}`,
          referrer.id,
        ]),
      );
      return query.paginate([...idByContextAndId.values()].toSorted((a, b) => a - b));
    },
  },
  {
    method: 'GET',
    path: '/subjects/{subject}/metadata',
    requiredPermission: 'read',
    async handle(request) {
      const { state, subject, query } = request;
      const names = query.getAll('key');
      const values = query.getAll('value');
      const includesDeleted = query.getBoolean('deleted');

      const requiredProperties = names
        .slice(0, values.length)
        .map((name, index) => [name, values[index]] as const);
      const schemaVersion = state.getVersions(subject).findLast(({ isDeleted, metadata }) => {
        if (metadata === undefined || (isDeleted && !includesDeleted)) return false;
        return requiredProperties.every(([name, value]) => metadata.properties?.[name] === value);
      });

      if (schemaVersion === undefined) throw schemaOrSubjectNotFoundError(request, includesDeleted);
      return toVersionResponse(schemaVersion, await formatSchemaText(request, schemaVersion));
    },
  },
];

const schemaOrSubjectNotFoundError = (
  { state, subject }: RouteRequest,
  includesDeleted: boolean,
): Error =>
  hasVersions(state, subject, { includesDeleted })
    ? schemaNotFoundError()
    : subjectNotFoundError(subject);
