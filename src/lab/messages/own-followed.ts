/** Follows the partitions that this broker leads, also when a reset or a restore replaces their topic. */
import type { Services } from '../../api/context.ts';
import type { Followed } from '../../inspect/messages/following.ts';
import type { Partition } from '../../partition/partition.ts';
import { endsAtReset, replacementIn } from '../snapshots/replacing.ts';
import { Events } from '../waiting/events.ts';
import { readable } from './own-partition.ts';

/** `led`: the current partitions. `wanted`: the indexes to follow; default: all. */
export function ownFollowed(services: Services, topic: string, led: readonly Partition[], wanted?: readonly number[]): Followed {
  let topicId = services.image.topicsByName.get(topic)?.id;
  let ends = endsAtReset(services);
  let events: Events | undefined;
  return {
    clock: services.clock,
    partitions: led.map(readable),
    watch: (changes) => {
      events = new Events(services);
      events.watch(changes, led);
      return () => events?.end();
    },
    successors: (changes) => {
      const replacement = replacementIn(services);
      if (replacement !== undefined) {
        void replacement.then(changes.wake);
        return undefined;
      }
      const current = services.image.topicsByName.get(topic);
      // A restored topic may have the same id as before.
      if (current === undefined || (current.id === topicId && ends === endsAtReset(services))) return undefined;
      topicId = current.id;
      ends = endsAtReset(services);
      const partitions = (wanted ?? [...current.partitions.keys()])
        .flatMap((index) => services.partitions.find(topic, index) ?? [])
        .filter(({ isLeader }) => isLeader);
      events?.end();
      events = new Events(services);
      events.watch(changes, partitions);
      return new Map(partitions.map((partition) => [readable(partition), ends?.get(partition) ?? 0]));
    },
  };
}
