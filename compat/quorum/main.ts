/**
 * Runs Blumfeld's brokers and controllers in clusters with nodes of Apache Kafka.
 * `node build/compat/quorum/main.js BROKER-JARS TOOLS-JARS [SCENARIO...]`
 * Runs the scenarios with the given names, or all except the benchmark `beside`.
 */
import { join } from 'node:path';
import { SEED } from '../../test/support/property.ts';
import type { BrokerName } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { behind } from './behind.ts';
import { beside } from './beside.ts';
import { combined } from './combined.ts';
import { threeControllers } from './controllers.ts';
import { exported } from './exported.ts';
import { features } from './features.ts';
import { leaderless } from './leaderless.ts';
import { lostDisks } from './lost-disks.ts';
import { changedVoters, dynamicVoters, staticVoters, swappedNodes } from './mixed-voters.ts';
import { addBrokers, follow, moveBroker, moveCluster, moveToQuorum } from './moves.ts';
import { replicated } from './replicated.ts';
import { rolling } from './rolling.ts';
import { secured } from './secured.ts';
import { tools } from './tools.ts';

const [broker, toolJars, ...chosen] = process.argv.slice(2);
if (broker === undefined || toolJars === undefined)
  throw new Error("name the folders of the jars of Apache Kafka's broker and of its tools");
console.log(`seed ${SEED}`);

const three = (kind: BrokerName): readonly BrokerName[] => [kind, kind, kind];

const PLAYS: Readonly<Record<string, (checks: Checks, folder: string) => Promise<void>>> = {
  mixed: (checks, folder) => replicated(checks, broker, folder, SEED, { isQuick: true }),
  four: (checks, folder) =>
    replicated(checks, broker, folder, SEED, {
      isQuick: true,
      controllers: 3,
      brokers: ['Apache Kafka', 'Apache Kafka', 'Blumfeld', 'Blumfeld'],
    }),
  replicated: (checks, folder) =>
    replicated(checks, broker, folder, SEED, {
      isQuick: process.env['COMPAT_PART'] === 'release',
      raisesMetadata: true,
      formatting: ['--release-version', '4.1-IV1'],
    }),
  controllers: (checks, folder) => threeControllers(checks, broker, toolJars, folder),
  releases: async (checks, folder) => {
    for (const jars of (process.env['RELEASE_JARS'] ?? '').split(' ').filter((path) => path !== '')) {
      const release = jars.slice(jars.lastIndexOf('-') + 1);
      console.log(`Apache Kafka ${release}`);
      await replicated(checks, jars, join(folder, release), SEED, {
        isQuick: true,
        // There are two ways to list the controllers in the settings, and users have both. Each release is tested with one of
        // them.
        hasListedVoters: /^4\.[02]\./.test(release),
      });
    }
  },
  features: (checks, folder) => features(checks, broker, toolJars, folder),
  combined: (checks, folder) => combined(checks, broker, folder),
  export: (checks, folder) => exported(checks, broker, folder),
  move: (checks, folder) => follow(moveBroker, checks, broker, toolJars, folder),
  'move-quorum': (checks, folder) => follow(moveToQuorum, checks, broker, toolJars, folder),
  'move-cluster': (checks, folder) => follow(moveCluster, checks, broker, toolJars, folder),
  'add-brokers': (checks, folder) => follow(addBrokers, checks, broker, toolJars, folder),
  rolling: (checks, folder) => rolling(checks, broker, toolJars, folder, SEED),
  secured: (checks, folder) => secured(checks, broker, folder),
  leaderless: (checks, folder) => leaderless(checks, broker, folder),
  behind: (checks, folder) => behind(checks, broker, folder),
  tools: (checks, folder) => tools(checks, broker, toolJars, folder),
  'static-voters': (checks, folder) => staticVoters(checks, broker, folder),
  'dynamic-voters': (checks, folder) => dynamicVoters(checks, broker, folder),
  'changed-voters': (checks, folder) => changedVoters(checks, broker, toolJars, folder),
  'static-swap': (checks, folder) => swappedNodes(checks, broker, folder, true),
  'dynamic-swap': (checks, folder) => swappedNodes(checks, broker, folder, false),
  'lost-disks': (checks, folder) =>
    lostDisks(checks, broker, folder, SEED, { controllers: three('Blumfeld'), isCombined: true, brokers: [] }),
  'lost-disks-brokers': (checks, folder) =>
    lostDisks(checks, broker, folder, SEED, { controllers: 1, brokers: three('Blumfeld') }),
  'lost-disks-controller': (checks, folder) =>
    lostDisks(checks, broker, folder, SEED, { controllers: ['Blumfeld'], brokers: three('Apache Kafka') }),
  beside: (checks, folder) => beside(checks, broker, folder),
};

const checks = new Checks();
for (const name of chosen.length > 0 ? chosen : Object.keys(PLAYS).filter((scenario) => scenario !== 'beside')) {
  const play = PLAYS[name];
  if (play === undefined) throw new Error(`unknown scenario ${name}; choose from ${Object.keys(PLAYS).join()}`);
  const begun = Date.now();
  await checks.inFolder(`${name} came to its end`, (folder) => play(checks, folder));
  console.log(`${name} took ${((Date.now() - begun) / 1000).toFixed(0)} s`);
}
checks.end();
