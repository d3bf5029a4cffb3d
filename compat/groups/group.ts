/** The consumer group of one scenario, with its topics, its producer and all members. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import type { ConsumerGroupDescribeResponseDescribedGroup } from '../../src/wire/generated/consumer-group-describe.ts';
import { address, PlainClient } from '../../test/support/plain-client.ts';
import type * as History from '../failover/history.ts';
import { faultsOfReads } from '../failover/judge.ts';
import { type Line, Member, type MemberSettings } from './member.ts';
import { Writer } from './writer.ts';
import { until } from '../until.ts';

const KEPT = join('build', 'groups');
const PATIENCE_MS = 60_000;
/** After each rebalance, this client continues at the committed offset in all partitions, even if it has already read further. */
const GOES_BACK = 'platformatic';
/** The type of group configs in IncrementalAlterConfigs. */
const GROUP = 32;

/** What the members have read in total. */
export interface Reading {
  readonly faults: readonly string[];
  readonly records: number;
  readonly readTwice: number;
}

export class Group {
  readonly name: string;
  readonly members: Member[] = [];
  readonly #bootstrapServers: string;
  readonly #programs: ReadonlyMap<string, readonly string[]>;
  readonly #writer: Writer;

  private constructor(name: string, bootstrapServers: string, programs: ReadonlyMap<string, readonly string[]>, writer: Writer) {
    this.name = name;
    this.#bootstrapServers = bootstrapServers;
    this.#programs = programs;
    this.#writer = writer;
  }

  static async start(
    name: string,
    bootstrapServers: string,
    programs: ReadonlyMap<string, readonly string[]>,
    topics: Readonly<Record<string, number>>,
  ): Promise<Group> {
    mkdirSync(KEPT, { recursive: true });
    const group = new Group(name, bootstrapServers, programs, await Writer.start(bootstrapServers));
    for (const [topic, partitions] of Object.entries(topics)) await group.addTopic(topic, partitions);
    return group;
  }

  /** Creates a topic. Its name begins with the name of the group. */
  async addTopic(topic: string, numPartitions: number): Promise<void> {
    const name = `${this.name}.${topic}`;
    const topics = [{ name, numPartitions, replicationFactor: -1, assignments: [], configs: [] }];
    const [created] = (await this.#ask('createTopics', { topics }, 5)).topics;
    if (created?.errorCode !== 0) throw new Error(`topic ${name}: ${created?.errorMessage ?? created?.errorCode}`);
    this.#writer.add(name, numPartitions);
  }

  /** Sets a config of this group. */
  async configure(name: string, value: string): Promise<void> {
    const resources = [{ resourceType: GROUP, resourceName: this.name, configs: [{ name, configOperation: 0, value }] }];
    const [answer] = (await this.#ask('incrementalAlterConfigs', { resources, validateOnly: false }, 1)).responses;
    if (answer?.errorCode !== 0) throw new Error(`${name} of ${this.name}: ${answer?.errorMessage ?? answer?.errorCode}`);
  }

  /** Starts a member. It subscribes to all topics of the group, unless the settings contain other topics. */
  join(library: string, settings: Partial<MemberSettings> = {}): Member {
    const name = `${library}-${this.members.length + 1}`;
    const topics = settings.PATTERN === undefined ? { TOPICS: [...new Set(this.partitions.map(topicOf))].join() } : {};
    const all = { BOOTSTRAP: this.#bootstrapServers, GROUP: this.name, PROTOCOL: 'consumer' as const, ...topics, ...settings };
    const member = new Member(library, name, this.#programs.get(library) ?? [], all, join(KEPT, `${this.name}-${name}.log`));
    this.members.push(member);
    return member;
  }

  get partitions(): string[] {
    return [...this.#writer.ends.keys()];
  }

  /**
   * Waits until these members own all partitions, no member has two more than another, and each member reads from all of its
   * partitions.
   */
  async shared(members: readonly Member[]): Promise<void> {
    const ownership = (): Record<string, readonly string[]> =>
      Object.fromEntries(this.members.filter(({ owned }) => owned.size > 0).map(({ name, owned }) => [name, [...owned].sort()]));
    await until(
      `${this.partitions.length} partitions shared by ${members.map(({ name }) => name).join()}`,
      ownership,
      () => {
        const dead = members.find(({ isRunning }) => !isRunning);
        if (dead !== undefined) throw new Error(`${dead.name} has exited: see ${KEPT}/${this.name}-${dead.name}.log`);
        const counts = members.map(({ owned }) => owned.size);
        const all = this.members.flatMap(({ owned }) => [...owned]);
        return (
          new Set(all).size === this.partitions.length &&
          all.length === this.partitions.length &&
          counts.reduce((sum, one) => sum + one, 0) === all.length &&
          Math.max(...counts) - Math.min(...counts) <= 1
        );
      },
      PATIENCE_MS,
    );
    await this.reads(members);
  }

  /** Waits until the members have read records in every partition that were written after this call. */
  async reads(members: readonly Member[]): Promise<void> {
    const ends = new Map(this.#writer.ends);
    const behind = (): string[] =>
      members.flatMap(({ owned, lines }) => {
        const read = new Set(
          lines.flatMap((line) => (line.op === 'read' && line.offset >= (ends.get(line.partition) ?? 0) ? [line.partition] : [])),
        );
        return [...owned].filter((partition) => !read.has(partition));
      });
    await until(`${this.name} reads on`, behind, ({ length }) => length === 0, PATIENCE_MS);
  }

  /** Runs `work` while the producer is paused. */
  async quietly(work: () => Promise<void>): Promise<void> {
    await this.#writer.pause();
    await work();
    this.#writer.resume();
  }

  /** Returns the group's description from ConsumerGroupDescribe, or undefined if it is a classic group. */
  async described(): Promise<ConsumerGroupDescribeResponseDescribedGroup | undefined> {
    const request = { groupIds: [this.name], includeAuthorizedOperations: false };
    const [group] = (await this.#ask('consumerGroupDescribe', request, 1)).groups;
    return group?.errorCode === 0 ? group : undefined;
  }

  /** Waits until all records are read, and stops all members. */
  async finish(): Promise<Reading> {
    await this.#writer.stop();
    const logs = [...this.#writer.ends].map(([partition, end]) => ({ partition, end }));
    const positions = (): Map<string, number> => {
      const next = new Map<string, number>();
      for (const line of this.members.flatMap(({ lines }) => lines))
        if (line.op === 'read') next.set(line.partition, Math.max(next.get(line.partition) ?? 0, line.offset + 1));
      return next;
    };
    await until(
      `everything in ${this.name} is read`,
      () => logs.filter(({ partition, end }) => positions().get(partition) !== end),
      ({ length }) => length === 0,
      PATIENCE_MS,
    );
    // When the last member with the new protocol leaves, the group can get a new generation, and reject the others' commits.
    for (const protocol of ['classic', 'consumer']) {
      const leaving = this.members.filter((member) => member.isRunning && member.protocol === protocol);
      await Promise.all(leaving.map((member) => member.leave()));
    }
    const lines = this.members.flatMap((member) =>
      member.library === GOES_BACK ? member.lines.filter(({ op }) => op !== 'commit') : member.lines,
    );
    const faults = faultsOfReads(
      numbered(lines, this.partitions),
      logs.map(({ end }) => Array.from({ length: end }, (_, offset) => String(offset))),
    );
    const committed = await this.#committed();
    for (const { partition, end } of logs)
      if (committed.get(partition) !== end)
        faults.push(`${partition}: ${committed.get(partition)} of ${end} is committed at the end`);
    const records = logs.reduce((sum, { end }) => sum + end, 0);
    return { faults, records, readTwice: lines.filter(({ op }) => op === 'read').length - records };
  }

  /** Kills the members that are still running, and saves their output. */
  async end(): Promise<void> {
    for (const member of this.members) {
      if (member.isRunning) await member.kill();
      const text = member.lines.map((line) => `${JSON.stringify(line)}\n`).join('');
      writeFileSync(join(KEPT, `${this.name}-${member.name}.jsonl`), text);
    }
    await this.#writer.stop().catch(() => undefined);
  }

  async #ask<N extends ApiName>(
    name: N,
    request: ApiTypes[N]['requestDraft'],
    version: number,
  ): Promise<ApiTypes[N]['response']> {
    const client = new PlainClient(address(this.#bootstrapServers));
    try {
      return await client.call(name, request, version, 'groups');
    } finally {
      client.close();
    }
  }

  async #committed(): Promise<Map<string, number>> {
    const groups = [{ groupId: this.name, topics: null }];
    const [group] = (await this.#ask('offsetFetch', { groups, requireStable: true }, 8)).groups;
    return new Map(
      group?.topics.flatMap(({ name, partitions }) =>
        partitions.map(({ partitionIndex, committedOffset }) => [`${name}-${partitionIndex}`, Number(committedOffset)] as const),
      ),
    );
  }
}

const topicOf = (partition: string): string => partition.slice(0, partition.lastIndexOf('-'));

/** Merges the events of all members into one history. Replaces the names of partitions by their index in `partitions`. */
function numbered(lines: readonly Line[], partitions: readonly string[]): History.Line[] {
  const index = new Map(partitions.map((name, number) => [name, number]));
  return lines.flatMap((line): History.Line[] => {
    if (line.op === 'read') return [{ ...line, key: '', partition: index.get(line.partition) ?? -1 }];
    if (line.op !== 'commit') return [];
    const offsets: Record<string, number> = {};
    for (const [name, offset] of Object.entries(line.offsets)) offsets[index.get(name) ?? -1] = offset;
    return [{ ...line, offsets }];
  });
}
