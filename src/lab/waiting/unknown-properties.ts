/**
 * Looks at the properties of conditions and options. JavaScript has no compiler that reports
 * unknown ones.
 */
import { formatArgument } from '../arguments.ts';
import type { MessagesOptions, TailOptions } from '../messages.ts';
import type { ProduceOptions } from '../producing.ts';
import type {
  Condition,
  FaultCondition,
  GroupCondition,
  MessagesCondition,
  WaitOptions,
} from './condition.ts';

type PropertySet<T> = Readonly<Record<keyof T, true>>;

const MESSAGES_CONDITION_PROPERTIES: PropertySet<MessagesCondition> = {
  topic: true,
  messages: true,
  partition: true,
  isolation: true,
  decoded: true,
};

const GROUP_CONDITION_PROPERTIES: PropertySet<GroupCondition> = {
  group: true,
  state: true,
  members: true,
  lag: true,
  autoOffsetReset: true,
  ready: true,
};

/** `hits` is the number of requests that the injected fault has to affect. */
const FAULT_CONDITION_PROPERTIES: PropertySet<FaultCondition> = { fault: true, hits: true };

/**
 * The known properties of each kind of condition, in the order in which `waitFor` recognizes the
 * kinds. A request condition has none here, because it refuses unknown properties itself.
 */
const PROPERTIES_BY_CONDITION_KIND = {
  messages: MESSAGES_CONDITION_PROPERTIES,
  group: GROUP_CONDITION_PROPERTIES,
  request: undefined,
  fault: FAULT_CONDITION_PROPERTIES,
};

/**
 * Describes and checks the valid values of an option. Only options whose function would misread
 * other values without an error have such a rule.
 */
type ValueRule = readonly [description: string, isValid: (value: unknown) => boolean];
type OptionRules<T> = Readonly<Record<keyof T, true | ValueRule>>;

const OFFSET_RULE: ValueRule = ['an offset', (value) => typeof value === 'number' && value >= 0];
const BOOLEAN_RULE: ValueRule = ['true or false', (value) => typeof value === 'boolean'];

const ISOLATION_RULE: ValueRule = [
  'read_committed or read_uncommitted',
  (value) => value === 'read_committed' || value === 'read_uncommitted',
];

const OPTION_RULES_BY_FUNCTION = {
  messages: {
    partition: true,
    from: true,
    to: OFFSET_RULE,
    limit: true,
    isolation: true,
    decoded: BOOLEAN_RULE,
  } satisfies OptionRules<MessagesOptions>,
  tail: {
    partition: true,
    from: OFFSET_RULE,
    isolation: ISOLATION_RULE,
    decoded: BOOLEAN_RULE,
    signal: true,
  } satisfies OptionRules<TailOptions>,
  produce: {
    key: true,
    headers: true,
    partition: true,
    timestamp: true,
  } satisfies OptionRules<ProduceOptions>,
  // `takeEarlyRequests` is internal: it hands over the requests buffered before the wait began.
  waitFor: { timeoutMs: true, signal: true } satisfies OptionRules<
    Omit<WaitOptions, 'takeEarlyRequests'>
  >,
};

const findUnknownKeys = (input: object, knownProperties: object): readonly string[] =>
  Object.entries(input).flatMap(([name, value]) =>
    value === undefined || Object.hasOwn(knownProperties, name) ? [] : [name],
  );

/** Returns one sentence for each option that the function ignores or misreads. */
export function findOptionWarnings(
  functionName: keyof typeof OPTION_RULES_BY_FUNCTION,
  options: unknown,
): readonly string[] {
  if (options === undefined || options === null) return [];

  const knownProperties = OPTION_RULES_BY_FUNCTION[functionName];
  const optionNamesText = Object.keys(knownProperties).join(', ');
  if (typeof options !== 'object') {
    const ordinal = functionName === 'produce' ? 'third' : 'second';
    return [
      `${functionName} ignores ${formatArgument(options)}. Its ${ordinal} argument is an object with the options ${optionNamesText}`,
    ];
  }

  const invalidValueWarnings = Object.entries<true | ValueRule>(knownProperties).flatMap(
    ([name, rule]) => {
      const value: unknown = Reflect.get(options, name);
      if (rule === true || value === undefined) return [];

      const [description, isValid] = rule;
      if (isValid(value)) return [];
      return [
        `The option ${name} of ${functionName} takes ${description}, not ${formatArgument(value)}`,
      ];
    },
  );

  const unknownOptionWarnings = findUnknownKeys(options, knownProperties).map(
    (name) => `${functionName} ignores ${name}. Its options are ${optionNamesText}`,
  );
  return [...unknownOptionWarnings, ...invalidValueWarnings];
}

/** Returns one sentence for each ignored property. */
export function findUnknownPropertyWarnings(condition: Condition): readonly string[] {
  if (typeof condition !== 'object' || condition === null) return [];

  const kindEntry = Object.entries(PROPERTIES_BY_CONDITION_KIND).find(
    ([kind]) => kind in condition,
  );
  const knownProperties = kindEntry?.[1];
  if (knownProperties === undefined) return [];

  return findUnknownKeys(condition, knownProperties).map((name) =>
    name === 'timeoutMs' || name === 'signal'
      ? `waitFor ignores ${name} in a condition. Write waitFor(condition, { ${name} })`
      : `waitFor ignores ${name}. This condition takes ${Object.keys(knownProperties).join(', ')}`,
  );
}

/**
 * Whether a condition is about state, so that the broker may first finish its pending work, such as
 * replication. Other conditions wait for an event, which could be missed meanwhile.
 */
export const waitsForStateNotEvent = (condition: unknown): boolean =>
  typeof condition === 'object' &&
  condition !== null &&
  ('messages' in condition || 'group' in condition);
