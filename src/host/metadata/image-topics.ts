/** Presents the topics of the metadata image to the coordinators' state machines. */
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { TopicImage } from '../../machine/metadata/topic-image.ts';
import type { Topic, TopicLookup } from '../../machine/topics.ts';

export function createTopicLookup(image: MetadataImage): TopicLookup {
  const toTopic = ({ id, name, partitions }: TopicImage): Topic => ({
    id,
    name,
    partitions: partitions.size,
    racksOf: (index) => {
      const replicas = partitions.get(index)?.replicas ?? [];
      return replicas.flatMap((brokerId) => image.brokers.get(brokerId)?.rack ?? []);
    },
  });

  return {
    get metadataRevision() {
      return image.offset;
    },
    getByName: (name) => {
      const topic = image.topicsByName.get(name);
      return topic && toTopic(topic);
    },
    getById: (id) => {
      const topic = image.topicsById.get(id);
      return topic && toTopic(topic);
    },
  };
}
