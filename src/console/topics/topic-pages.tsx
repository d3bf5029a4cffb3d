/** Routes the pages of topics. */
import type { JSX } from 'preact';
import { currentLocation } from '../navigation.ts';
import { createLazyComponent } from '../parts/on-demand.tsx';
import { TopicsPage } from './topics-page.tsx';

const TopicPage = createLazyComponent(async () => (await import('./topic-page.tsx')).TopicPage);

export function TopicPages(): JSX.Element {
  const [, topic, view] = currentLocation.value.path;
  return topic === undefined ? (
    <TopicsPage />
  ) : (
    <TopicPage key={topic} topic={topic} view={view ?? ''} />
  );
}
