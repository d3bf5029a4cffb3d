/** Tracks the epochs and assigned partitions of the members of consumer groups. */
import { decodeAssignment } from '../../../../src/wire/consumer-protocol.ts';
import { writeConsumerProtocolSubscription } from '../../../../src/wire/generated/records/consumer-protocol-subscription.ts';
import { Writer } from '../../../../src/wire/writer.ts';
import type { Plain } from '../plain.ts';
import type { StreamRequest } from './request.ts';

const SUBSCRIPTION_VERSION = 3;

interface Known {
  epoch: number;
  previousEpoch: number;
  /** The assigned partitions, in the format of `topicPartitions` in ConsumerGroupHeartbeat. */
  owned: Plain;
  /** The generation, if the member uses the classic protocol. */
  assigned: readonly { readonly topic: string; readonly partitions: number[] }[];
}

export class GroupMembers {
  /** The state of each member. The keys are `G.M`: group and member. */
  private readonly known = new Map<string, Known>();

  private of(which: string): Known {
    return this.known.get(which) ?? { epoch: 0, previousEpoch: 0, owned: [], assigned: [] };
  }

  epoch(which: string): number {
    return this.of(which).epoch;
  }

  previousEpoch(which: string): number {
    return this.of(which).previousEpoch;
  }

  owned(which: string): Plain {
    return this.of(which).owned;
  }

  subscription(topics: readonly string[], which: string): Buffer {
    const { assigned, epoch } = this.of(which);
    const writer = new Writer();
    writer.int16(SUBSCRIPTION_VERSION);
    const subscription = { topics, userData: null, ownedPartitions: assigned, generationId: epoch, rackId: null };
    writeConsumerProtocolSubscription(writer, subscription, SUBSCRIPTION_VERSION);
    return writer.concat();
  }

  learn({ api, body, member }: StreamRequest, answer: { readonly [name: string]: Plain }): void {
    const group = /^\$g:(\d+)$/.exec(String(body.groupId))?.[1];
    if (group === undefined || member === undefined || answer.errorCode !== 0) return;
    const which = `${group}.${member}`;
    const before = this.of(which);
    if (api === 'syncGroup') {
      const read = decodeAssignment(Buffer.from(String(answer.assignment).slice(2), 'hex'));
      this.known.set(which, { ...before, assigned: read?.assignedPartitions ?? [] });
    }
    if (api !== 'consumerGroupHeartbeat' && api !== 'shareGroupHeartbeat' && api !== 'joinGroup') return;
    const epoch = Number(answer.memberEpoch ?? answer.generationId);
    if (epoch < 0) return;
    const changed = epoch === before.epoch ? before : { ...before, epoch, previousEpoch: before.epoch };
    const { assignment = null } = answer;
    const given = assignment !== null && typeof assignment === 'object' && !Array.isArray(assignment);
    this.known.set(which, given ? { ...changed, owned: assignment.topicPartitions ?? [] } : changed);
  }
}
