/**
 * `blumfeld profile`: prints the profile of any Kafka cluster, a file that describes its release,
 * settings, topics and ACLs. With `--check`, compares a cluster with such a file.
 */
import { formatShellCommand } from '../../basics/shell-command.ts';
import { findPatternError } from '../../wire/re2-pattern.ts';
import { defineClientCommand } from '../client/command.ts';
import { REGISTRY_FLAGS } from '../client/registry.ts';
import { valueFlag, booleanFlag, repeatableFlag } from '../framework/flags.ts';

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
      notWith: ['check', 'json-schema'],
    }),
    group: repeatableFlag(
      'NAME',
      "also reads this group's rights and configs if the cluster does not list it; `app-*` reads the rights on a prefix",
      { notWith: ['check', 'json-schema'] },
    ),
    ...REGISTRY_FLAGS,
    'schema-registry': {
      ...REGISTRY_FLAGS['schema-registry'],
      defaultDescription:
        '`schema.registry.url` in the file of `--command-config`, else `BLUMFELD_SCHEMA_REGISTRY`, else no schemas',
    },
    check: valueFlag(
      'FILE',
      'prints how the cluster differs from this profile, and exits with 1 if it does',
      { notWith: ['json-schema'] },
    ),
    'json-schema': booleanFlag('prints the JSON Schema of profiles, for editors'),
    json: booleanFlag('prints the result of `--check` as one JSON value per line', {
      onlyWith: ['check'],
    }),
  },
  usesCluster: (values) => !values['json-schema'],
  makesChanges: () => false,
  createAction(values, [unexpectedArg]) {
    const { topics: topicPattern, check: profileFile } = values;
    if (unexpectedArg !== undefined) {
      throw new Error(
        `blumfeld profile takes only flags; write > ${formatShellCommand(unexpectedArg)} or ${formatShellCommand('--check', unexpectedArg)}`,
      );
    }
    if (values.group.includes('')) throw new Error('--group is empty; write the name of a group');

    return async (session) => {
      const registry = session.target.registry?.client;
      const { checkProfile, printJsonSchema, printProfile } = await import('./actions.ts');
      if (values['json-schema']) return printJsonSchema(session);
      return profileFile === undefined
        ? printProfile(session, {
            topicPattern,
            groupIds: values.group,
            registry,
          })
        : checkProfile(session, profileFile, registry);
    };
  },
});
