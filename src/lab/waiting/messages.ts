/** Waits for a number of messages in a topic. */
import type { Services } from '../../api/context.ts';
import { counted } from '../../basics/plural.ts';
import { ledPartitions, merged, type Message, messagesOf, partitionsOf } from '../messages.ts';
import { readable } from '../messages/own-partition.ts';
import { endOf, recordsIn } from '../../inspect/messages/records.ts';
import { Slices } from '../../world/slices.ts';
import type { MessagesCondition, Watched } from './condition.ts';
import { Events } from './events.ts';

const SHOWN = 5;
const SHOWN_LENGTH = 80;

/** `brokers` contains all brokers that may lead a partition of the topic. */
export function messagesCondition(brokers: readonly Services[], condition: MessagesCondition): Watched {
  const { topic, messages: count, partition, isolation = 'read_committed', decoded } = condition;
  const events = brokers.map((services) => ({ services, events: new Events(services) }));
  // With a single broker, `partitionsOf` throws an error that names the partition's leader.
  const ledBy = (services: Services) => (brokers.length === 1 ? partitionsOf : ledPartitions)(services, topic, partition);
  const knowing = () => brokers.filter(({ image }) => image.topicsByName.has(topic));
  return {
    wanted: `${counted(count, 'message')} in ${topic}${partition === undefined ? '' : `-${partition}`}`,
    check: async (isLast) => {
      const known = knowing();
      if (known.length === 0) return { instead: 'there is no such topic' };
      const leaders = known.filter((services) => ledBy(services).length > 0);
      const partitions = leaders.flatMap(ledBy);
      const read = async (limit?: number): Promise<readonly Message[]> => {
        const lists = await Promise.all(
          leaders.map((services) => messagesOf(services, topic, { partition, isolation, decoded, limit })),
        );
        return merged(lists, ({ timestamp }) => timestamp);
      };
      // The offsets show whether there can be enough messages. If not, the messages are counted only for the last check's error
      // message.
      const most = partitions.reduce((sum, each) => sum + endOf(readable(each), isolation) - each.log.logStartOffset, 0);
      if (most >= count) {
        const found = await read();
        return found.length >= count ? { met: found } : { instead: `there ${amount(found.length, found)}` };
      }
      if (!isLast) return { instead: '' };
      let total = 0;
      for (const services of leaders) {
        const pace = new Slices(services.clock, { areItemsLarge: true });
        for (const each of ledBy(services))
          for await (const _ of recordsIn(readable(each), { from: 0, to: Number.POSITIVE_INFINITY }, isolation, pace)) total++;
      }
      return { instead: `there ${amount(total, await read(SHOWN))}` };
    },
    dependsOn: (name) => name === topic && isolation === 'read_committed',
    watch: (changes) => {
      for (const { services, events: own } of events)
        own.watch(changes, services.image.topicsByName.has(topic) ? ledBy(services) : []);
    },
    end: () => events.forEach(({ events: own }) => own.end()),
  };
}

function amount(total: number, newest: readonly Message[]): string {
  if (total === 0) return 'is none';
  const values = newest.slice(-SHOWN).map(({ value }) => JSON.stringify(value?.slice(0, SHOWN_LENGTH) ?? null));
  return `${total === 1 ? 'is 1' : `are ${total}`}, the newest: ${values.join(', ')}`;
}
