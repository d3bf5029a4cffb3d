/** The entrance to `stored-topics.ts`, which a start without topics in `blumfeld.json` does not load. */
import type { TopicToCreate } from '../../broker/settings/environment.ts';
import type { Description } from '../../library/description/description.ts';
import type { ReadyState } from '../background/state-file.ts';

/** Names the topics of a running broker that differ from the project's file. */
export async function compareTopics(
  { entries, project }: Description,
  dataDir: string,
  ready: ReadyState,
): Promise<void> {
  const topics = entries
    .filter(({ option, origin }) => option === 'topics' && origin.kind === 'file')
    .map(({ value }) => value as TopicToCreate);
  if (project === undefined || topics.length === 0) return;

  const { warnOfChangedTopics } = await import('./stored-topics.ts');
  await warnOfChangedTopics(project, topics, { dataDir, ready });
}
