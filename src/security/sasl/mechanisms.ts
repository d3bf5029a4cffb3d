/** Apache Kafka's SASL mechanisms, by their names. */
import { setUpOAuthBearer } from '../oauth/oauthbearer.ts';
import type { MechanismSetup } from './mechanism.ts';
import { setUpPlain } from './plain.ts';
import { SCRAM_HASH_BY_MECHANISM } from './scram-credentials.ts';
import { createScramSetup } from './scram.ts';

export const SETUP_BY_MECHANISM: ReadonlyMap<string, MechanismSetup> = new Map([
  ['PLAIN', setUpPlain],
  ['OAUTHBEARER', setUpOAuthBearer],
  ...[...SCRAM_HASH_BY_MECHANISM].map(([name, hash]) => [name, createScramSetup(hash)] as const),
]);
