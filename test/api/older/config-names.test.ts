/** A config without a first release belongs to the oldest one, and so to every release that `--like` imitates. */
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { parseOlderRelease } from '../../../src/api/older/release.ts';
import { CHECKOUT } from '../../support/locations.ts';

/** The configs of those releases that still exist, and Confluent's configs for schemas, which every release gets. */
const NAMES_FILE = `${CHECKOUT}test/fixtures/oldest-configs.json`;
const NAMES = JSON.parse(readFileSync(NAMES_FILE, 'utf8')) as Record<string, readonly string[]>;

const KINDS = [
  { kind: 'broker', like: 'kafka:0.11', remedy: 'list it under its first release in "brokerConfigsAdded"' },
  { kind: 'topic', like: 'kafka:0.11', remedy: 'add a row with "since" to "topic"' },
  { kind: 'group', like: 'kafka:4.0', remedy: 'add a row with "since" to "group"' },
] as const;

describe('The oldest release that a broker imitates', () => {
  for (const { kind, like, remedy } of KINDS) {
    it(`has no ${kind} config of a later release`, () => {
      const configs = [...parseOlderRelease(like)[`${kind}Configs`].values()];
      // Only the configs that Apache Kafka has removed have a type here.
      const names = configs.filter(({ type }) => type === undefined).map(({ name }) => name);

      const leakedNames = names.filter((name) => NAMES[kind]?.includes(name) !== true);
      const message = `--like ${like} has ${leakedNames.join(', ')}: ${remedy} in protocol/older-releases.json`;
      expect(leakedNames, message).to.deep.equal([]);
      expect(names).to.have.members(NAMES[kind] ?? []);
    });
  }
});
