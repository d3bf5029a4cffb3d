/** Lists and changes settings of topics, brokers, groups, client metrics and loggers. */
import { type Static, Type } from 'typebox';
import { changeSettings, SETTINGS_KINDS, listSettings } from '../../admin/settings.ts';
import { defineKafkaProtocolOperation } from '../operation.ts';

const NullableString = Type.Union([Type.String(), Type.Null()]);

export type SettingsList = Static<typeof SettingsList>;

export const SettingsList = Type.Object({
  settings: Type.Array(
    Type.Object({
      name: Type.String(),
      value: Type.Union([Type.String(), Type.Null()], {
        description: 'The effective value; null if there is none, and for secrets',
      }),
      source: Type.String({
        description: 'For example `DYNAMIC_TOPIC_CONFIG` or `DEFAULT_CONFIG`',
      }),
      isReadOnly: Type.Boolean({ description: 'A change needs a restart of the broker' }),
      isSensitive: Type.Boolean(),
      type: Type.String({ description: 'For example `LONG`' }),
      defaultValue: NullableString,
      validValues: Type.Optional(Type.String()),
      documentation: Type.String(),
      synonyms: Type.Array(
        Type.Object({ name: Type.String(), value: NullableString, source: Type.String() }),
        {
          description: 'All configured values, highest precedence first',
        },
      ),
    }),
  ),
});

const RESOURCE_PARAMETERS = {
  kind: Type.Enum([...SETTINGS_KINDS]),
  name: Type.String({
    description:
      'The name of the topic or group, or the `node.id` of the broker. An empty name means all brokers',
  }),
};

const EXAMPLE_RESOURCE = { kind: 'topics', name: 'orders' } as const;

export const SETTINGS_OPERATIONS = [
  defineKafkaProtocolOperation({
    method: 'GET',
    path: 'settings',
    summary: 'List all settings of a topic, broker or group',
    isMutating: false,
    runsOnOneBroker: true,
    parameters: RESOURCE_PARAMETERS,
    example: { parameters: EXAMPLE_RESOURCE },
    responseSchema: SettingsList,
    run: async (kafka, { parameters: { kind, name } }) => ({
      settings: await listSettings(kind, name, kafka),
    }),
  }),
  defineKafkaProtocolOperation({
    method: 'PUT',
    path: 'settings',
    summary: 'Change settings while the broker runs',
    description: 'Applies all changes or none.',
    isMutating: true,
    changesMetadata: true,
    runsOnOneBroker: true,
    parameters: RESOURCE_PARAMETERS,
    body: Type.Object({
      set: Type.Optional(Type.Record(Type.String(), Type.String({ writeOnly: true }))),
      remove: Type.Optional(
        Type.Array(Type.String(), { description: 'Settings to return to their defaults' }),
      ),
      validateOnly: Type.Optional(Type.Boolean({ description: 'Only validate the changes' })),
    }),
    example: {
      parameters: EXAMPLE_RESOURCE,
      body: { set: { 'retention.ms': '3600000' }, remove: ['cleanup.policy'] },
    },
    responseSchema: Type.Object({}),
    run: async (kafka, { parameters: { kind, name }, body }) => {
      await changeSettings(kind, name, body, kafka);
      return {};
    },
  }),
];
