/** Runs a group of GroupMembers in a simulated cluster. Members join, leave, crash, and write their output slowly. */
import { GroupMember } from '../../src/client/member/group-member.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { KafkaRecord } from '../../src/wire/record.ts';
import { Refusal } from '../../src/wire/refusal.ts';
import type { StoredLog } from './client-log.ts';
import { readerOptions } from './client-readers.ts';
import {
  ClientProcess,
  type ClientWorld,
  isOutage,
  type Commit,
  HEARTBEAT_INTERVAL_MS,
  SESSION_TIMEOUT_MS,
  TOPIC,
} from './client-world.ts';
import type { SeededRandom } from './seeded-random.ts';
import { demand } from './violation.ts';

const GROUP = 'shippers';
const MOST_MEMBERS = 3;
const REBALANCE_TIMEOUT_MS = 20_000;

interface Running {
  readonly process: ClientProcess;
  readonly member: GroupMember;
  readonly reading: Promise<void>;
}

/** What the group has done with one partition. */
interface Output {
  readonly written: Set<number>;
  /** No record before this offset is missing in the output. */
  wholeTo: number;
  committed: number;
}

export class SimulatedGroup {
  private readonly world: ClientWorld;
  private readonly random: SeededRandom;
  /** True if no member loses its membership, so that no record may be written twice. */
  private readonly isClean: boolean;
  private readonly readsCommitted: boolean;
  private readonly protocols: readonly ('classic' | 'consumer')[];
  private readonly assignor: 'range' | 'roundrobin' | 'sticky' | 'cooperative-sticky';
  private readonly outputs = new Map<StoredLog, Output>();
  private readonly running = new Set<Running>();
  private readonly leaving: Promise<void>[] = [];
  private joined = 0;

  constructor(world: ClientWorld, isClean: boolean) {
    this.world = world;
    this.random = world.random.fork();
    this.isClean = isClean;
    this.readsCommitted = !this.random.oneIn(4);
    this.protocols = this.random.pick([['classic'], ['consumer'], ['classic'], ['consumer'], ['classic', 'consumer']] as const);
    this.assignor = this.random.pick(['range', 'roundrobin', 'sticky', 'cooperative-sticky'] as const);
    world.onCommit = (commit) => this.committed(commit);
  }

  private outputOf(log: StoredLog): Output {
    const output = this.outputs.get(log) ?? { written: new Set(), wholeTo: 0, committed: 0 };
    this.outputs.set(log, output);
    return output;
  }

  private checkWholeTo(who: string, log: StoredLog, offset: number): void {
    const output = this.outputOf(log);
    log.checkPassed(who, output.wholeTo, offset, this.readsCommitted, (one) => output.written.has(one));
    output.wholeTo = Math.max(output.wholeTo, offset);
  }

  private committed({ log, offset }: Commit): void {
    this.world.trace.log(this.world.scheduler.nowMs, `${GROUP} has committed ${log.model.name} at ${offset}`);
    this.checkWholeTo(`the commit of ${GROUP}`, log, offset);
    this.outputOf(log).committed = offset;
    this.world.count('commit');
  }

  private written(name: string, partition: number, record: KafkaRecord): void {
    const log = this.world.logOf(partition);
    const { written } = this.outputOf(log);
    const { offset } = record;
    log.checkRead(name, record, this.readsCommitted);
    this.checkWholeTo(name, log, offset);
    // A reset goes back if a new leader still has deleted records.
    // As in Apache Kafka, a group that becomes classic again takes the group epoch, and rejects members of older epochs.
    const mayRepeat = !this.isClean || this.protocols.length > 1 || offset < log.model.deletedTo;
    demand(mayRepeat || !written.has(offset), () => `${name}: ${log.model.name} at ${offset} is written twice`);
    this.world.count(written.has(offset) ? 'record written again' : 'record written');
    written.add(offset);
  }

  /** Adds and removes members until `isOver`. At least one member remains. */
  async change(isOver: () => boolean): Promise<void> {
    const { random, running, world } = this;
    while (!isOver()) {
      if (running.size === 0 || (running.size < MOST_MEMBERS && !random.oneIn(3))) this.join();
      else this.remove(random.pick([...running]), !this.isClean && random.oneIn(3));
      await world.scheduler.sleep(random.below(random.oneIn(3) ? 200 : 2500), 'group changes');
    }
    if (running.size === 0) this.join();
  }

  private join(protocol = this.random.pick(this.protocols)): void {
    const { world } = this;
    const process = new ClientProcess(world, `${protocol}-member-${this.joined++}`);
    const { random, name } = process;
    let hasJoined = false;
    const member = new GroupMember(process.kafka, {
      groupId: GROUP,
      topics: [TOPIC],
      protocol,
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      commitIntervalMs: random.pick([50, 500, 5000]),
      reader: readerOptions(random, this.readsCommitted),
      onAssignment: (partitions) => {
        hasJoined = true;
        process.note(`has the partitions ${partitions.map(({ partition }) => partition).join()}`);
      },
      ...(protocol === 'classic' && {
        assignors: [this.assignor],
        sessionTimeoutMs: SESSION_TIMEOUT_MS,
        heartbeatIntervalMs: HEARTBEAT_INTERVAL_MS,
      }),
    });
    const slowestMs = random.pick([0, 50, 1500]);
    const reading = member
      .read(async (records) => {
        if (slowestMs > 0 && random.oneIn(3)) await process.rest(slowestMs);
        if (!process.clock.isRunning) return;
        try {
          for (const { partition, record } of records) this.written(name, partition, record);
        } catch (error) {
          world.fail(error);
        }
      })
      .then(
        () => demand(!this.running.has(one), () => `${name} has ended by itself`),
        (error: unknown) => this.failed(one, error, hasJoined),
      );
    const one: Running = { process, member, reading: world.supervise(reading) };
    this.running.add(one);
    world.count(`${protocol} member`);
  }

  private failed(one: Running, error: unknown, hasJoined: boolean): void {
    if (!(error instanceof Refusal)) throw error;
    // Like Apache Kafka, a coordinator cannot upgrade a classic group during its first rebalance.
    const isNotUpgraded = this.protocols.length > 1 && error.error?.errorCode === ErrorCode.UNKNOWN_SERVER_ERROR;
    // It rejects the last commit of a classic member if the group has just become classic again.
    const isDowngraded = this.protocols.length > 1 && error.error?.errorCode === ErrorCode.ILLEGAL_GENERATION;
    if (isNotUpgraded || (!hasJoined && isOutage(error))) {
      if (!this.running.has(one)) return;
      this.remove(one, false);
      this.join(isNotUpgraded ? 'classic' : undefined);
    } else if (this.running.has(one) || (this.isClean && !isDowngraded)) throw error;
    else this.world.count('last commit failed');
  }

  private remove(one: Running, crashes: boolean): void {
    const { process, member, reading } = one;
    this.running.delete(one);
    this.world.count(crashes ? 'member crashed' : 'member left');
    if (crashes) return process.die();
    process.note('stops');
    member.stop();
    this.leaving.push(this.world.supervise(reading.then(() => process.exit())));
  }

  /** Waits until the running members have committed the end of every partition, and stops them. */
  async finish(): Promise<void> {
    const { world } = this;
    const committed = (): string => world.logs.map((log) => this.outputOf(log).committed).join();
    const ends = (): string => world.logs.map(({ endOffset }) => endOffset).join();
    await Promise.all(this.leaving);
    await world.progress(
      () => `${GROUP} has committed ${committed()} of ${ends()}`,
      () => committed() === ends(),
    );
    for (const one of [...this.running]) this.remove(one, false);
    await Promise.all(this.leaving);
  }
}
