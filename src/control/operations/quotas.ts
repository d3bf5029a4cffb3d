/** Lists and changes quotas of users, client ids and IP addresses. */
import { type Static, Type } from 'typebox';
import { changeQuota, listQuotas } from '../../admin/quotas.ts';
import { defineKafkaProtocolOperation } from '../operation.ts';

const EntityName = Type.Optional(
  Type.Union([Type.String(), Type.Null()], {
    description: 'Null means the default quota, for entities without their own quota',
  }),
);

const Entity = Type.Object({ user: EntityName, clientId: EntityName, ip: EntityName });

export type QuotaList = Static<typeof QuotaList>;

export const QuotaList = Type.Object({
  quotas: Type.Array(
    Type.Object({ entity: Entity, values: Type.Record(Type.String(), Type.Number()) }),
  ),
});

export const QUOTA_OPERATIONS = [
  defineKafkaProtocolOperation({
    method: 'GET',
    path: 'quotas',
    summary: 'List all quotas',
    isMutating: false,
    runsOnOneBroker: true,
    responseSchema: QuotaList,
    run: async (kafka) => ({ quotas: await listQuotas(kafka) }),
  }),
  defineKafkaProtocolOperation({
    method: 'PUT',
    path: 'quotas',
    summary: 'Change the quota of a user, client id or IP address',
    isMutating: true,
    changesMetadata: true,
    runsOnOneBroker: true,
    body: Type.Object({
      entity: Entity,
      set: Type.Optional(
        Type.Record(Type.String(), Type.Number(), {
          description: 'For example `producer_byte_rate`',
        }),
      ),
      remove: Type.Optional(Type.Array(Type.String())),
    }),
    example: { body: { entity: { user: 'alice' }, set: { producer_byte_rate: 1048576 } } },
    responseSchema: Type.Object({}),
    run: async (kafka, { body }) => {
      await changeQuota(body, kafka);
      return {};
    },
  }),
];
