/** Routes of subjects and their versions. */
import { metadataOf, ruleSetOf, checkedRuleSet } from '../contracts.ts';
import type { Content } from '../entities.ts';
import { invalidSubject, RegistryError, schemaNotFound, subjectNotFound } from '../errors.ts';
import type { SchemaType } from '../formats/format.ts';
import { integerOf, isObject, textOf } from '../json.ts';
import { forbidden } from '../permissions.ts';
import { deleteSubject, deleteVersion } from '../schemas/deletion.ts';
import { candidatesFor, hasVersions, subjectsWithPrefix, versionOf } from '../schemas/look-ups.ts';
import { lookUp } from '../schemas/matching.ts';
import { isInvalidSchema } from '../schemas/parsing.ts';
import { configInScope } from '../schemas/settings.ts';
import { referencesOf } from '../state/record-value.ts';
import { contextOf, EVERY_CONTEXT, isValidSubject, relativeTo } from '../subject.ts';
import { BareText, type Call, contentIn, entryOf, formattedText, type Route, versionIn, withReferenceFormat } from './route.ts';

/** The schema in the body of a request. The client must be able to read the schemas to which it refers. */
export function contentOf({ body, subject, mayRead }: Call): Content {
  const { schema } = body;
  // An empty text would mean the schema of the previous version.
  if (typeof schema === 'object' && schema !== null)
    throw new RegistryError(400, 'The field schema has to be a string that contains the schema, not JSON itself');
  if (isObject(body['references'])) throw new RegistryError(400, 'The field references has to be an array');
  const references = referencesOf(body['references']);
  const secret = references.map((reference) => relativeTo(subject, reference.subject)).find((one) => !mayRead(one));
  if (secret !== undefined) throw forbidden(secret);
  return {
    schemaType: (textOf(body['schemaType']) ?? 'AVRO') as SchemaType,
    references,
    metadata: metadataOf(body['metadata']),
    ruleSet: checkedRuleSet(ruleSetOf(body['ruleSet'])),
    schema: String(schema ?? ''),
  };
}

/** Clients store ids in 32 bits. */
function numberIn({ body }: Call, name: 'id' | 'version'): number | undefined {
  const number = integerOf(body[name]);
  if (number !== undefined && number > 2 ** 31 - 1) throw new RegistryError(400, `The ${name} ${number} is larger than 2^31-1`);
  return number;
}

export const isNormalized = ({ query, state, subject }: Call): boolean =>
  query.is('normalize') || configInScope(state, subject).normalize === true;

const includesDeleted = (call: Call): boolean => call.query.is('deleted') || call.query.is('deletedOnly');

export const SUBJECT_ROUTES: readonly Route[] = [
  {
    method: 'GET',
    path: '/subjects',
    answer({ state, query, mayRead }) {
      const isIncluded = (subject: string): boolean => {
        const isDeleted = state.versions(subject).every((one) => one.isDeleted);
        return query.is('deletedOnly') ? isDeleted : query.is('deleted') || !isDeleted;
      };
      const found = subjectsWithPrefix(state, query.text('subjectPrefix') ?? EVERY_CONTEXT);
      return query.page(found.filter((subject) => isIncluded(subject) && mayRead(subject)));
    },
  },
  {
    method: 'POST',
    path: '/subjects/{subject}',
    needs: 'read',
    async answer(call) {
      const { state, registry, query } = call;
      const [content, isDeletedToo] = [contentOf(call), query.is('deleted')];
      if (content.schema.trim() === '') throw schemaNotFoundIn(call, isDeletedToo);
      for (const subject of candidatesFor(state, call.subject)) {
        const wanted = { subject, content, normalize: isNormalized(call), isDeletedToo, config: configInScope(state, subject) };
        try {
          const found = await lookUp(registry.parser, state, wanted);
          if (found !== undefined) return entryOf(found, await formattedText(call, found));
        } catch (error) {
          // In other contexts, the schema may lack its references.
          if (subject === call.subject || !isInvalidSchema(error)) throw error;
        }
      }
      throw schemaNotFoundIn(call, isDeletedToo);
    },
  },
  {
    method: 'DELETE',
    path: '/subjects/{subject}',
    needs: 'delete',
    answer: ({ registry, subject, query }) => registry.change((state) => deleteSubject(state, subject, query.is('permanent'))),
  },
  {
    method: 'GET',
    path: '/subjects/{subject}/versions',
    needs: 'read',
    answer(call) {
      const { state, subject, query } = call;
      if (!hasVersions(state, subject, includesDeleted(call))) throw subjectNotFound(subject);
      const versions = state.versions(subject);
      if (query.is('deletedAsNegative'))
        return query.page(versions.map(({ version, isDeleted }) => (isDeleted ? -version : version)));
      const wanted = versions.filter(({ isDeleted }) =>
        query.is('deletedOnly') ? isDeleted : query.is('deleted') || !isDeleted,
      );
      return query.page(wanted.map(({ version }) => version));
    },
  },
  {
    method: 'POST',
    path: '/subjects/{subject}/versions',
    needs: 'register',
    async answer(call) {
      const { registry, subject, query } = call;
      const content = contentOf(call);
      if (!isValidSubject(subject)) throw invalidSubject(subject);
      const id = numberIn(call, 'id');
      const registered = await registry.register({
        subject,
        content,
        normalize: isNormalized(call),
        force: query.is('force'),
        id: id === undefined || id < 0 ? undefined : id,
        version: numberIn(call, 'version') ?? 0,
      });
      return {
        id: registered.id,
        version: registered.version,
        ...contentIn(
          registered,
          await formattedText({ ...call, state: await registry.current() }, { ...registered, timestamp: 0 }),
        ),
      };
    },
  },
  {
    method: 'GET',
    path: '/subjects/{subject}/versions/{version}',
    needs: 'read',
    async answer(call) {
      const found = versionOf(call.state, call.subject, versionIn(call), call.query.is('deleted'));
      return entryOf(withReferenceFormat(call, found), await formattedText(call, found));
    },
  },
  {
    method: 'DELETE',
    path: '/subjects/{subject}/versions/{version}',
    needs: 'delete',
    answer(call) {
      const version = versionIn(call);
      return call.registry.change((state) => deleteVersion(state, call.subject, version, call.query.is('permanent')));
    },
  },
  {
    method: 'GET',
    path: '/subjects/{subject}/versions/{version}/schema',
    needs: 'read',
    async answer(call) {
      const found = versionOf(call.state, call.subject, versionIn(call), call.query.is('deleted'));
      return new BareText(await formattedText(call, found));
    },
  },
  {
    method: 'GET',
    path: '/subjects/{subject}/versions/{version}/referencedby',
    needs: 'read',
    answer(call) {
      const { state, query } = call;
      const { subject, version } = versionOf(state, call.subject, versionIn(call), true);
      const others = state.referrers(subject, version).filter(({ isDeleted }) => query.is('deleted') || !isDeleted);
      const ids = new Map(others.map((other) => [`${contextOf(other.subject)} ${other.id}`, other.id]));
      return query.page([...ids.values()].toSorted((a, b) => a - b));
    },
  },
  {
    method: 'GET',
    path: '/subjects/{subject}/metadata',
    needs: 'read',
    async answer(call) {
      const { state, subject, query } = call;
      const [names, values, isDeletedToo] = [query.all('key'), query.all('value'), query.is('deleted')];
      const wanted = names.slice(0, values.length).map((name, index) => [name, values[index]] as const);
      const found = state.versions(subject).findLast(({ isDeleted, metadata }) => {
        if (metadata === undefined || (isDeleted && !isDeletedToo)) return false;
        return wanted.every(([name, value]) => metadata.properties?.[name] === value);
      });
      if (found === undefined) throw schemaNotFoundIn(call, isDeletedToo);
      return entryOf(found, await formattedText(call, found));
    },
  },
];

const schemaNotFoundIn = ({ state, subject }: Call, isDeletedToo: boolean): Error =>
  hasVersions(state, subject, isDeletedToo) ? schemaNotFound() : subjectNotFound(subject);
