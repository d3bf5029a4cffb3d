/** Routes that find schemas by id or GUID, or list them. */
import { appendToMultiMap } from '../../basics/map-entries.ts';
import { schemaNotFound } from '../errors.ts';
import { integerOf } from '../json.ts';
import { forbidden } from '../permissions.ts';
import { hasPrefix, idsWithGuid, sharing, subjectsWithPrefix, withId } from '../schemas/look-ups.ts';
import type { SchemaVersion } from '../entities.ts';
import { contextOf, prefixOf, relativeTo } from '../subject.ts';
import { BareText, type Call, contentIn, entryOf, formattedText, type Route, withReferenceFormat } from './route.ts';

/** The most schemas in one response, as in Confluent's registry. */
const MOST_SCHEMAS = 1000;

function wantedIn(call: Call): SchemaVersion {
  const { state, parameters, query } = call;
  const id = integerOf(parameters['id']);
  if (id === undefined) throw schemaNotFound(parameters['id']);
  return readable(call, withId(state, id, query.text('subject')));
}

/** A client may read a schema if it may read one of the subjects that contain it. */
function readable({ state, mayRead }: Call, found: SchemaVersion): SchemaVersion {
  if (mayRead(found.subject) || sharing(state, found, true).some(({ subject }) => mayRead(subject))) return found;
  throw forbidden(found.subject);
}

export const SCHEMA_ROUTES: readonly Route[] = [
  {
    method: 'GET',
    path: '/schemas',
    answer({ state, query, mayRead }) {
      const ruleType = query.text('ruleType');
      const isWanted = ({ isDeleted, ruleSet }: SchemaVersion): boolean => {
        const rules = [ruleSet?.migrationRules, ruleSet?.domainRules, ruleSet?.encodingRules].flatMap((one) => one ?? []);
        return (query.is('deleted') || !isDeleted) && (!ruleType || rules.some(({ type }) => type === ruleType));
      };
      // Unlike /subjects, this route lists only the default context unless the prefix names others.
      const prefix = query.text('subjectPrefix') ?? '';
      const named = subjectsWithPrefix(state, prefix);
      const aliases = query.is('aliases') ? aliasesOf(state, prefix) : new Map<string, string[]>();
      const found = [...new Set([...named, ...aliases.keys()])].filter(mayRead).flatMap((subject) => {
        const versions = state.versions(subject).filter(isWanted);
        return query.is('latestOnly') ? versions.slice(-1) : versions;
      });
      return query.page(found, MOST_SCHEMAS).map((one) => {
        const others = aliases.get(one.subject);
        return others === undefined ? entryOf(one) : { ...entryOf(one), aliases: others };
      });
    },
  },
  { method: 'GET', path: '/schemas/types', answer: ({ registry }) => registry.parser.types },
  {
    method: 'GET',
    path: '/schemas/ids/{id}',
    async answer(call) {
      const { query, state } = call;
      const found = wantedIn(call);
      const { subject, version } = found;
      const isNamed = query.text('subject') !== undefined;
      return {
        subject: isNamed ? subject : undefined,
        version: isNamed ? version : undefined,
        ...contentIn(withReferenceFormat(call, found), await formattedText(call, found)),
        maxId: query.is('fetchMaxId') ? state.ids(contextOf(subject)).highest : undefined,
      };
    },
  },
  {
    method: 'GET',
    path: '/schemas/ids/{id}/schema',
    answer: async (call) => new BareText(await formattedText(call, wantedIn(call))),
  },
  {
    method: 'GET',
    path: '/schemas/ids/{id}/subjects',
    answer(call) {
      const { state, query, mayRead } = call;
      const found = sharing(state, wantedIn(call), query.is('deleted')).map(({ subject }) => subject);
      return query.page(found.filter(mayRead).toSorted());
    },
  },
  {
    method: 'GET',
    path: '/schemas/ids/{id}/versions',
    answer(call) {
      const { state, query, mayRead } = call;
      const found = sharing(state, wantedIn(call), query.is('deleted')).filter(({ subject }) => mayRead(subject));
      return query.page(found.map(({ subject, version }) => ({ subject, version })));
    },
  },
  {
    method: 'GET',
    path: '/schemas/guids/{guid}',
    async answer(call) {
      const { state, parameters } = call;
      const [first] = idsWithGuid(state, parameters['guid'] ?? '');
      if (first === undefined) throw schemaNotFound(parameters['guid']);
      const found = readable(call, withId(state, first.id, prefixOf(first.context)));
      return contentIn(found, await formattedText(call, found));
    },
  },
  {
    method: 'GET',
    path: '/schemas/guids/{guid}/ids',
    answer: ({ state, parameters }) => idsWithGuid(state, parameters['guid'] ?? ''),
  },
];

/** The names under which clients also find subjects, by subject. */
function aliasesOf(state: Call['state'], prefix: string): Map<string, string[]> {
  const aliases = new Map<string, string[]>();
  for (const [subject, { alias }] of state.subjectsWithConfig()) {
    if (!alias || !hasPrefix(subject, prefix)) continue;
    const target = relativeTo(subject, alias);
    appendToMultiMap(aliases, target, subject);
  }
  return aliases;
}
