/**
 * `blumfeld profile`: prints the profile of any Kafka cluster, a file that describes its release,
 * settings, topics and ACLs. With `--check`, compares a cluster with such a file.
 */
import { findPatternError } from '../../wire/re2-pattern.ts';
import { defineClientCommand } from '../client/command.ts';
import { createRegistryFromFlags, REGISTRY_FLAGS } from '../client/registry.ts';
import { valueFlag, booleanFlag, repeatableFlag } from '../flags.ts';

function parseTopicPattern(text: string, flag: string): string {
  const problem = findPatternError(text);
  if (problem === undefined) return text;
  throw new Error(
    `${flag} ${text} is not a regular expression (${problem}); write, for example, 'orders|billing.*'`,
  );
}

export const PROFILE_COMMAND = defineClientCommand({
  usage: '',
  description: 'prints the profile of any Kafka cluster, for `--like FILE`',
  commonFlags: ['bootstrap-server', 'command-config', 'topics', 'check'],
  flags: {
    topics: valueFlag('REGEX', 'selects the topics whose whole name matches', {
      parse: parseTopicPattern,
      defaultDescription: 'all topics',
    }),
    group: repeatableFlag(
      'NAME',
      "also reads this group's rights and configs if the cluster does not list it; `app-*` reads the rights on a prefix",
    ),
    ...REGISTRY_FLAGS,
    'schema-registry': {
      ...REGISTRY_FLAGS['schema-registry'],
      defaultDescription: '`BLUMFELD_SCHEMA_REGISTRY`, else no schemas',
    },
    check: valueFlag(
      'FILE',
      'prints how the cluster differs from this profile, and exits with 1 if it does',
    ),
    'json-schema': booleanFlag('prints the JSON Schema of profiles, for editors'),
    json: booleanFlag('prints the result of `--check` as one JSON value per line'),
  },
  createAction(values, [unexpectedArg]) {
    const { topics: topicPattern, check: profileFile } = values;
    if (unexpectedArg !== undefined) {
      throw new Error(
        `blumfeld profile takes only flags; write > ${unexpectedArg} or --check ${unexpectedArg}`,
      );
    }
    if (profileFile !== undefined && topicPattern !== undefined) {
      throw new Error('--check uses the topicPattern of its file; remove --topics');
    }
    if (profileFile !== undefined && values.group.length > 0) {
      throw new Error('--check uses the groups of its file; remove --group');
    }
    if (values.group.includes('')) throw new Error('--group is empty; write the name of a group');
    if (profileFile !== undefined && values['json-schema']) {
      throw new Error('Use either --check or --json-schema');
    }

    const registry = createRegistryFromFlags(values, process.env);
    return async (session) => {
      const { checkProfile, printJsonSchema, printProfile } = await import('./actions.ts');
      if (values['json-schema']) return printJsonSchema(session);
      return profileFile === undefined
        ? printProfile(session, {
            topicPattern: topicPattern ?? '.*',
            groupIds: values.group,
            registry,
          })
        : checkProfile(session, profileFile, registry);
    };
  },
});
