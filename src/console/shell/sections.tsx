/** The sections of the navigation, with the items that the search finds in each section. */
import type { FunctionComponent } from 'preact';
import type { GroupList } from '../../control/operations/groups.ts';
import type { SubjectList } from '../../control/operations/schemas.ts';
import type { TopicNames } from '../../control/operations/topics.ts';
import { addressOf } from '../address.ts';
import { ask } from '../control-client.ts';
import { isAnyKafka } from '../served-as.ts';
import { onDemand } from '../parts/on-demand.tsx';
import { line } from '../plain.ts';
import { TopicPages } from '../topics/topic-pages.tsx';
import type { SearchItem } from './ranking.ts';
import { shown } from './keys.ts';
import { switchTheme } from './theme.ts';

interface Section {
  readonly title: string;
  /** First word of the section's paths. */
  readonly word: string;
  readonly pages: FunctionComponent;
  /** Whether the section needs brokers of Blumfeld. */
  readonly isOwn?: true;
  /** Items of the section for the search. */
  things?(): Promise<SearchItem[]>;
}

const SECTIONS: readonly Section[] = [
  {
    title: 'Topics',
    word: 'topics',
    pages: TopicPages,
    things: async () => {
      const { topics } = await ask<TopicNames>('topic-names');
      return topics.map(({ name }) => ({ kind: 'topic', name, address: addressOf(['topics', name]) }));
    },
  },
  {
    title: 'Groups',
    word: 'groups',
    pages: onDemand(async () => (await import('../groups/group-pages.tsx')).GroupPages),
    things: async () => {
      const { groups } = await ask<GroupList>('groups');
      return groups.map(({ groupId }) => ({ kind: 'group', name: line(groupId), address: addressOf(['groups', groupId]) }));
    },
  },
  {
    title: 'Schemas',
    word: 'schemas',
    pages: onDemand(async () => (await import('../schemas/schema-pages.tsx')).SchemaPages),
    things: async () => {
      const { subjects } = await ask<SubjectList>('subjects');
      return subjects.map(({ subject }) => ({ kind: 'subject', name: line(subject), address: addressOf(['schemas', subject]) }));
    },
  },
  {
    title: 'Requests',
    word: 'requests',
    isOwn: true,
    pages: onDemand(async () => (await import('../requests/request-pages.tsx')).RequestPages),
  },
  {
    title: 'Cluster',
    word: 'brokers',
    pages: onDemand(async () => (await import('../brokers/broker-pages.tsx')).BrokerPages),
  },
  {
    title: 'Laboratory',
    word: 'laboratory',
    isOwn: true,
    pages: onDemand(async () => (await import('../laboratory/laboratory-page.tsx')).LaboratoryPage),
  },
];

export const sections = (): readonly Section[] => SECTIONS.filter(({ isOwn }) => isOwn === undefined || !isAnyKafka);

const COMMANDS: readonly SearchItem[] = [
  { kind: 'command', name: 'Switch between dark and light theme', run: switchTheme },
  {
    kind: 'command',
    name: 'Show keyboard shortcuts',
    run: () => {
      shown.value = 'keys';
    },
  },
];

export function searchItems(): Promise<readonly SearchItem[]>[] {
  const all = sections();
  const pages = all.map(({ title, word }) => ({ kind: 'page', name: title, address: addressOf([word]) }));
  return [Promise.resolve([...pages, ...COMMANDS]), ...all.flatMap((section) => section.things?.() ?? [])];
}
