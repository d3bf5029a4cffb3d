/** `blumfeld profile`: prints the profile of any Kafka cluster, or compares a cluster with its profile. */
import { findPatternError } from '../../wire/re2-pattern.ts';
import { clientCommand } from '../client/command.ts';
import { namedRegistry, REGISTRY_FLAGS } from '../client/registry.ts';
import { single, toggle } from '../flags.ts';

function patternOf(text: string, flag: string): string {
  const problem = findPatternError(text);
  if (problem === undefined) return text;
  throw new Error(`${flag} ${text} is not a regular expression (${problem}); write, for example, 'orders|billing.*'`);
}

export const PROFILE = clientCommand({
  usage: '',
  about: 'prints the profile of any Kafka cluster, for `--like FILE`',
  flags: {
    topics: single('REGEX', 'selects the topics whose whole name matches', { parse: patternOf, otherwise: 'all topics' }),
    ...REGISTRY_FLAGS,
    'schema-registry': { ...REGISTRY_FLAGS['schema-registry'], otherwise: '`BLUMFELD_SCHEMA_REGISTRY`, else no schemas' },
    check: single('FILE', 'prints how the cluster differs from this profile, and exits with 1 if it does'),
    'json-schema': toggle('prints the JSON Schema of profiles, for editors'),
    json: toggle('prints the result of `--check` as one JSON value per line'),
  },
  action(values, [extra]) {
    const { topics, check } = values;
    if (extra !== undefined) throw new Error(`blumfeld profile takes only flags; write > ${extra} or --check ${extra}`);
    if (check !== undefined && topics !== undefined)
      throw new Error('--check uses the topicPattern of its file; remove --topics');
    if (check !== undefined && values['json-schema']) throw new Error('Use either --check or --json-schema');
    const registry = namedRegistry(values, process.env);
    return async (session) => {
      const { checkProfile, printJsonSchema, printProfile } = await import('./actions.ts');
      if (values['json-schema']) return printJsonSchema(session);
      return check === undefined
        ? printProfile(session, { topicPattern: topics ?? '.*', registry })
        : checkProfile(session, check, registry);
    };
  },
});
