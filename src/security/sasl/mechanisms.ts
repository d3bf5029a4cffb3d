/** Apache Kafka's SASL mechanisms, by their names. */
import { setUpOAuthBearer } from '../oauth/oauthbearer.ts';
import type { MechanismSetup } from './mechanism.ts';
import { setUpPlain } from './plain.ts';
import { createScramSetup } from './scram.ts';

export const SETUP_BY_MECHANISM: ReadonlyMap<string, MechanismSetup> = new Map([
  ['PLAIN', setUpPlain],
  ['OAUTHBEARER', setUpOAuthBearer],
  ['SCRAM-SHA-256', createScramSetup({ id: 1, name: 'sha256', sizeInBytes: 32 })],
  ['SCRAM-SHA-512', createScramSetup({ id: 2, name: 'sha512', sizeInBytes: 64 })],
]);
