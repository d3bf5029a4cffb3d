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

function nameOf({ name, update }: ConfigFact): string {
  return `${code(name)}${CHANGED_AT_RUN_TIME.has(update) && !name.startsWith('listener') ? ' *' : ''}`;
}

/** The settings of the broker that give a config of topics or groups its default. */
function listFallbacks({ broker = [] }: ConfigFact): ConfigFact[] {
  const names = typeof broker === 'string' ? [broker] : broker.map(({ name }) => name);
  return names.flatMap((name) => BROKER_CONFIGS.filter((fact) => fact.name === name));
}

const isDescribed = (fact: ConfigFact): boolean => describeConfigEffect(fact) !== undefined;
const TOPIC_ROWS = TOPIC_CONFIGS.filter(isDescribed);
const GROUP_ROWS = GROUP_CONFIGS.filter((fact) => isDescribed(fact) && fact.internal !== true);

/** The settings of the broker that limit a config of groups. */
const listLimits = ({ name }: ConfigFact): ConfigFact[] =>
  BROKER_CONFIGS.filter((fact) => describeConfigEffect(fact)?.endsWith(`value that a group can have for ${name}.`));

function brokerTable(): string {
  const fallbacks = new Set([...[...TOPIC_ROWS, ...GROUP_ROWS].flatMap(listFallbacks), ...GROUP_ROWS.flatMap(listLimits)]);
  const rows = BROKER_CONFIGS.flatMap((fact) => {
    const effect = describeConfigEffect(fact);
    if (effect === undefined || fact.internal === true || fallbacks.has(fact)) return [];
    return [`| ${nameOf(fact)} | ${defaultOf(fact)} | ${escaped(effect)} |`];
  });
  return ['| setting | default | what it does |', '|---|---|---|', ...rows].join('\n');
}

function formatConfigTable(facts: readonly ConfigFact[], subjects: string, findDefault: (fact: ConfigFact) => string): string {
  const rows = facts.map((fact) => {
    const limits = listLimits(fact).map((limit) => `${nameOf(limit)} (${defaultOf(limit)})`);
    const settings = [...listFallbacks(fact).map(nameOf), ...limits].join(', ');
    return `| ${code(fact.name)} | ${findDefault(fact)} | ${settings} | ${escaped(describeConfigEffect(fact) ?? '')} |`;
  });
  return [`| config | default | for all ${subjects} | what it does |`, '|---|---|---|---|', ...rows].join('\n');
}

/** Returns the text of docs/reference/settings.md with updated tables. */
export function withSettings(document: string): string {
  const withBroker = withPart(document, 'broker', brokerTable());
  const withTopic = withPart(withBroker, 'topic', formatConfigTable(TOPIC_ROWS, 'topics', defaultOf));
  return withPart(
    withTopic,
    'group',
    formatConfigTable(GROUP_ROWS, 'groups', (fact) => defaultOf(listFallbacks(fact)[0] ?? fact)),
  );
}
