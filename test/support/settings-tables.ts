/** Generates the tables in docs/reference/settings.md from the configs that the broker supports. */
import { describeConfigEffect } from '../../src/config/documentation.ts';
import { BROKER_CONFIGS, type ConfigFact, GROUP_CONFIGS, TOPIC_CONFIGS } from '../../src/wire/generated/configs.ts';
import { withPart } from './generated-part.ts';

const escaped = (text: string): string => text.replaceAll('|', '\\|').replaceAll('*', '\\*').replaceAll('_', '\\_');
const code = (text: string): string => `\`${text.replaceAll('|', '\\|')}\``;

function defaultOf({ default: value, development }: ConfigFact): string {
  let shown = '';
  if (value !== undefined && value !== null) shown = value === '' ? 'empty' : code(value);
  return development === undefined ? shown : `${shown}, here ${code(development)}`;
}

const CHANGED_AT_RUN_TIME: ReadonlySet<string | undefined> = new Set(['cluster-wide', 'per-broker']);

function brokerTable(): string {
  const rows = BROKER_CONFIGS.flatMap((fact) => {
    const effect = describeConfigEffect(fact);
    if (effect === undefined || fact.internal === true) return [];
    const mark = CHANGED_AT_RUN_TIME.has(fact.update) && !fact.name.startsWith('listener') ? ' *' : '';
    return [`| ${code(fact.name)}${mark} | ${defaultOf(fact)} | ${escaped(effect)} |`];
  });
  return ['| setting | default | what it does |', '|---|---|---|', ...rows].join('\n');
}

function topicTable(): string {
  const rows = TOPIC_CONFIGS.flatMap((fact) => {
    const effect = describeConfigEffect(fact);
    if (effect === undefined) return [];
    const fallbacks = (typeof fact.broker === 'object' ? fact.broker : []).map(({ name }) => code(name));
    return [`| ${code(fact.name)} | ${defaultOf(fact)} | ${fallbacks.join(', ')} | ${escaped(effect)} |`];
  });
  return ['| config | default | for all topics | what it does |', '|---|---|---|---|', ...rows].join('\n');
}

function groupTable(): string {
  const rows = GROUP_CONFIGS.flatMap((fact) => {
    const effect = describeConfigEffect(fact);
    if (effect === undefined || fact.internal === true) return [];
    const fallback = typeof fact.broker === 'string' ? `the broker's ${code(fact.broker)}` : defaultOf(fact);
    return [`| ${code(fact.name)} | ${fallback} | ${escaped(effect)} |`];
  });
  return ['| config | default | what it does |', '|---|---|---|', ...rows].join('\n');
}

/** Returns the text of docs/reference/settings.md with updated tables. */
export function withSettings(document: string): string {
  const withBroker = withPart(document, 'broker', brokerTable());
  const withTopic = withPart(withBroker, 'topic', topicTable());
  return withPart(withTopic, 'group', groupTable());
}
