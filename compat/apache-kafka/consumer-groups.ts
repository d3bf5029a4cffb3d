/**
 * Compares consumer groups (KIP-848) on Apache Kafka and Blumfeld: the responses to random requests, the output of the tools
 * while a group has members, and the stored records. Then each broker takes over the other's data directory, and the members
 * continue with their epochs.
 */
import { join } from 'node:path';
import { type Address, address, PlainClient } from '../../test/support/plain-client.ts';
import { type Broker, type BrokerName, type Directory, newDirectory, startBroker } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import {
  beat,
  described,
  factsOfGroup,
  follow,
  GROUP,
  join as joinGroup,
  leave,
  leaveForNow,
  type Member,
  newMember,
  PARTITIONS,
  TOPIC,
} from './consumer-groups/members.ts';
import { groupRecordsOf } from './consumer-groups/records.ts';
import { EMPTY_STEPS, LIVE_STEPS } from './consumer-groups/steps.ts';
import { ofOtherGroups } from './differential/stream/generate.ts';
import { Play } from './differential/stream/play.ts';
import { playStreams } from './differential/stream/streams.ts';
import { warmUp } from './differential/warm-up.ts';
import { commit, settled } from './graduation/calls.ts';
import { LASTING } from './graduation/settings.ts';
import { compareSteps, type Side } from './step-comparison.ts';
import { startToolServer } from './tool-server.ts';
import { jarsOf } from './java.ts';
import { type Both, onBoth } from './both.ts';

const REQUESTS = 2000;

const SETTINGS = [
  ...LASTING,
  'offsets.topic.num.partitions=5',
  'transaction.state.log.num.partitions=5',
  // The result of `range` depends only on the member ids. The result of `uniform` also depends on the order of hash tables.
  'group.consumer.assignors=range,uniform',
  // So long that no session expires during the run.
  'group.consumer.max.session.timeout.ms=600000',
  'group.consumer.session.timeout.ms=600000',
];

/** Compares the responses to requests for share and streams groups while these features are disabled. */
async function otherGroupsAlike(kafka: Address, blumfeld: Address): Promise<string | undefined> {
  await Promise.all([kafka, blumfeld].map(switchOffOthers));
  const play = new Play({ kafka, blumfeld }, 'other-', Date.now());
  await play.run(ofOtherGroups(Date.now()));
  return play.differences.map(({ request, lines }) => [JSON.stringify(request), ...lines].join('\n')).join('\n') || undefined;
}

const OTHER_FEATURES = ['share.version', 'streams.version'];

async function switchOffOthers(broker: Address): Promise<void> {
  const client = new PlainClient(broker);
  const featureUpdates = OTHER_FEATURES.map((feature) => ({ feature, maxVersionLevel: 0, upgradeType: 2 }));
  await client.call('updateFeatures', { timeoutMs: 30_000, featureUpdates, validateOnly: false }, 2, 'suite');
  await settled('levels of 0', async () => {
    const request = { clientSoftwareName: 'suite', clientSoftwareVersion: '1' };
    const { errorCode, finalizedFeatures } = await client.call('apiVersions', request, 4, 'suite');
    return errorCode || !finalizedFeatures.some(({ name }) => OTHER_FEATURES.includes(name));
  });
  client.close();
}

const checks = new Checks();
const { check } = checks;
const jars = jarsOf('broker');
const toolJars = jarsOf('tools');

const NAMES = ['Apache Kafka', 'Blumfeld'] as const;

const startedWith = (directories: Both<Directory>, names: Both<BrokerName>): Promise<Both<Broker>> =>
  onBoth(directories, (directory, index) => startBroker(directory, names[index], jars));

const sidesOf = (directories: Both<Directory>, brokers: Both<Broker>): Both<Side> => [
  { address: brokers[0].address, folder: directories[0].folder },
  { address: brokers[1].address, folder: directories[1].folder },
];

/** Creates a group in which one member has joined in each possible way, and one static member has left temporarily. */
async function gather(client: PlainClient): Promise<Member[]> {
  const topics = [{ name: TOPIC, numPartitions: PARTITIONS, replicationFactor: 1, assignments: [], configs: [] }];
  await settled('creation of the topic', async () => {
    const answer = await client.call('createTopics', { topics, timeoutMs: 30_000, validateOnly: false }, 7, 'suite');
    return answer.topics[0]?.errorCode ?? -1;
  });
  await commit(client, GROUP, TOPIC, 0);
  // Waits, because Apache Kafka's group coordinator learns about new topics later than all other components.
  await new Promise((resolve) => setTimeout(resolve, 500));
  const away = newMember('away', 'names', 'shelf');
  const members = [newMember('by-name'), newMember('by-expression', 'expression'), newMember('old', 'classic'), away];
  for (const member of members) await joinGroup(client, member);
  await follow(client, members);
  await leaveForNow(client, away);
  return members;
}

/** The members continue with the other broker, and the static member rejoins with a new member id. */
async function goOn(client: PlainClient, members: readonly Member[]): Promise<string | undefined> {
  const present = members.slice(0, -1);
  const epochs = present.map(({ epoch }) => epoch).join();
  for (const member of present) await beat(client, member);
  const after = present.map(({ epoch }) => epoch).join();
  if (after !== epochs) return `epochs ${epochs} became ${after}`;
  const back = newMember('back', 'names', 'shelf');
  await joinGroup(client, back);
  const [was, is] = [members.at(-1), back].map((member) => JSON.stringify(member?.owned));
  if (was !== is) return `a static member had ${was} and got ${is}`;
  const another = newMember('another');
  await joinGroup(client, another);
  await follow(client, [...present, back, another]);
  const sizes = (await described(client)).members.map(({ assignment }) =>
    assignment.topicPartitions.reduce((sum, { partitions }) => sum + partitions.length, 0),
  );
  await leave(client, [...present, back, another]);
  return Math.max(...sizes) - Math.min(...sizes) <= 1 ? undefined : `members have ${sizes.join()} partitions`;
}

function firstDifference(before: string, after: string): string | undefined {
  const was = before.split('\n');
  const is = after.split('\n');
  const at = was.findIndex((line, index) => line !== is[index]);
  return at < 0 ? undefined : [...was.slice(Math.max(0, at - 6), at + 1), 'became', is[at]].join('\n');
}

function recordsAlike(directories: Both<Directory>): string | undefined {
  const [theirs, ours] = directories.map(({ dataDirs }) => groupRecordsOf(dataDirs[0] ?? ''));
  const lines: string[] = [];
  let count = 0;
  for (const groupId of new Set([...(theirs?.keys() ?? []), ...(ours?.keys() ?? [])])) {
    const kafka = theirs?.get(groupId) ?? [];
    const blumfeld = ours?.get(groupId) ?? [];
    count += kafka.length;
    const length = Math.max(kafka.length, blumfeld.length);
    const at = Array.from({ length }, (_, index) => index).find((index) => kafka[index] !== blumfeld[index]);
    if (at !== undefined) lines.push(`${groupId}, record ${at}: Kafka ${kafka[at]}`, `Blumfeld ${blumfeld[at]}`);
  }
  console.log(`${count} records of groups compared`);
  return lines.length === 0 && count > 0 ? undefined : lines.join('\n') || 'there are none';
}

const folder = temporaryFolder('consumer-groups');
const tools = startToolServer(toolJars);
try {
  const directories = await onBoth(['kafka', 'blumfeld'], (name) => newDirectory(join(folder, name), SETTINGS));
  const brokers = await startedWith(directories, NAMES);
  const addresses = [address(brokers[0].address), address(brokers[1].address)] as const;
  let left: Both<{ readonly members: Member[]; readonly facts: string }>;
  try {
    await onBoth(addresses, (to) => warmUp(to, { prefix: 'w', timestamp: Date.now() }));
    const clients = addresses.map((to) => new PlainClient(to)) as unknown as Both<PlainClient>;
    const members = await onBoth(clients, gather);
    const [kafka, blumfeld] = sidesOf(directories, brokers);
    await compareSteps(LIVE_STEPS, { kafka, blumfeld, tools, toolJars }, checks);
    const { compared, failed } = await playStreams(
      { kafka: addresses[0], blumfeld: addresses[1] },
      { requests: REQUESTS, groups: true },
    );
    check(`${compared} random requests`, failed === 0 ? undefined : `${failed} kinds of difference`);
    left = await onBoth(clients, async (client, index) => ({ members: members[index], facts: await factsOfGroup(client) }));
    for (const client of clients) client.close();
  } finally {
    await onBoth(brokers, (broker) => broker.stop());
  }
  check('records of groups', recordsAlike(directories));
  const successors = ['Blumfeld', 'Apache Kafka'] as const;
  const next = await startedWith(directories, successors);
  try {
    const clients = next.map((broker) => new PlainClient(address(broker.address))) as unknown as Both<PlainClient>;
    await onBoth(clients, async (client, index) => {
      const { members, facts } = left[index];
      await settled('the coordinator', async () => (await described(client)).errorCode);
      const found = await factsOfGroup(client);
      check(`${successors[index]} finds the group as it was`, firstDifference(facts, found));
      check(`${successors[index]} continues with its members`, await goOn(client, members));
      client.close();
    });
    const [blumfeld, kafka] = sidesOf(directories, next);
    await compareSteps(EMPTY_STEPS, { kafka, blumfeld, tools, toolJars }, checks);
    check('share and streams groups at level 0', await otherGroupsAlike(address(kafka.address), address(blumfeld.address)));
  } finally {
    await onBoth(next, (broker) => broker.stop());
  }
} catch (error) {
  checks.broke('consumer groups beside Apache Kafka', error);
} finally {
  await tools.stop();
  removeFolder(folder);
}
checks.end();
