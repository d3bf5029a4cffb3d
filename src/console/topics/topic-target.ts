/** A topic as the target of a dialog. */
import type { TopicDescription } from '../../control/operations/topics.ts';
import { encodeApiPath } from '../control-client.ts';
import type { ChangeTarget } from '../parts/change-target.ts';

export const toTopicTarget = ({
  name,
  topicId,
}: TopicDescription): ChangeTarget<TopicDescription> => ({
  name: `the topic ${name}`,
  path: encodeApiPath`topics/${name}`,
  isIn: (topic) => topic.topicId === topicId,
});

export interface TopicDialogProps {
  /** The topic as it was when the dialog opened. */
  readonly topic: TopicDescription;
  onClose(): void;
}
