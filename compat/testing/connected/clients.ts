/** All clients of the table. */
import { join } from 'node:path';
import { CLASSIC_ROLES, type Client, CONSUMER_ROLES, printedBy } from './client.ts';
import { COMPILED_CLIENTS } from './compiled-clients.ts';

const FOLDER = 'compat/testing/connected';

const python = (requirements: string, program: string) => (): string[] => [
  printedBy('compat/get', 'python', requirements),
  '-B',
  join(FOLDER, program),
];

/** kafkajs itself is a dependency of the project. Its serializer is among the packages of compat/schemas. */
const kafkajs = (): string[] => [process.execPath, join(FOLDER, 'kafkajs.mjs'), printedBy('compat/get', 'npm', 'compat/schemas')];

export const CLIENTS: readonly Client[] = [
  {
    name: 'librdkafka',
    roles: [...CLASSIC_ROLES, ...CONSUMER_ROLES, 'producer', 'transactional', 'schemas'],
    command: python('schemas', 'librdkafka.py'),
  },
  { name: 'kafkajs', roles: [...CLASSIC_ROLES, 'producer', 'transactional', 'schemas'], command: kafkajs },
  { name: 'aiokafka', roles: [...CLASSIC_ROLES, 'producer', 'transactional'], command: python('aiokafka', 'aiokafka_client.py') },
  {
    name: 'kafka-python',
    roles: [...CLASSIC_ROLES, 'producer', 'transactional'],
    command: python('kafka-python', 'kafka_python.py'),
  },
  ...COMPILED_CLIENTS,
];
