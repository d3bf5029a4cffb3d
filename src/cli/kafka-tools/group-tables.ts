/** Shared functions of the tools for groups: tables, and the options for resetting offsets. */
import type { NewOffset } from '../../admin/group-changes.ts';
import type { Assigned, GroupDescription } from '../../admin/group-kinds.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { type TopicPartitions, topicPartitionsOf } from '../client/topic-partitions.ts';
import { javaReason } from './java-errors.ts';
import { dateTimeMs } from '../client/java-time.ts';
import { column, tell, type ToolCall } from './tool.ts';
import { type ToolOptions, UsageError } from './tool-options.ts';

export const MISSING = '-';

type Cell = string | number | null | undefined;

/**
 * Each row starts with a line break. `widths` contains minimum widths; a column grows with its longest cell. A width of 0 means
 * no padding.
 */
export function groupTable(
  widths: readonly number[],
  rows: readonly (readonly Cell[])[],
  isWide = (_index: number) => true,
): string {
  const texts = rows.map((row) => row.map((cell) => String(cell ?? MISSING)));
  const wide = widths.map((width, i) =>
    width === 0 || !isWide(i) ? width : Math.max(width, ...texts.map((row) => row[i]?.length ?? 0)),
  );
  return `${texts.map((row) => `\n${row.map((cell, i) => column(cell, wide[i] ?? 0)).join(' ')}`).join('')}\n`;
}

/** Prints the state of a group. `strategy`: the assignment strategy, which only consumer groups have. */
export async function describeState(
  { client, options, out }: ToolCall,
  { groupId, state, members, groupEpoch, assignmentEpoch }: GroupDescription,
  strategy?: string,
): Promise<void> {
  const { nodeId, host, port } = await client.any('findCoordinator', { key: groupId, keyType: 0 });
  const isConsumer = strategy !== undefined;
  const columns: readonly (readonly [name: string, width: number, cell: Cell])[] = [
    ['GROUP', 15, groupId],
    ['COORDINATOR (ID)', 25, `${host}:${port}  (${nodeId})`],
    ...(isConsumer ? [['ASSIGNMENT-STRATEGY', 20, strategy || MISSING] as const] : []),
    ['STATE', isConsumer ? 20 : 15, state],
    ...(options.has('verbose')
      ? ([
          ['GROUP-EPOCH', isConsumer ? 15 : 12, groupEpoch],
          [isConsumer ? 'TARGET-ASSIGNMENT-EPOCH' : 'ASSIGNMENT-EPOCH', isConsumer ? 25 : 17, assignmentEpoch],
        ] as const)
      : []),
    ['#MEMBERS', 0, members.length],
  ];
  const [names, widths, cells] = [
    columns.map(([name]) => name),
    columns.map(([, width]) => width),
    columns.map(([, , cell]) => cell),
  ];
  await out.write(groupTable(widths, [names, cells], (index) => index < 2));
}

/** Deletes each group with `remove`, and prints which ones failed. */
export async function deleteEach(
  groups: Iterable<string>,
  what: 'consumer' | 'share',
  { out }: ToolCall,
  remove: (groupId: string) => Promise<void>,
): Promise<void> {
  const [done, failed]: [string[], string[]] = [[], []];
  for (const groupId of groups)
    await remove(groupId).then(
      () => done.push(`'${groupId}'`),
      (error: unknown) => failed.push(`* Group '${groupId}' could not be deleted due to: ${javaReason(error)}`),
    );
  const names = done.join(', ');
  if (failed.length === 0) await out.write(`Deletion of requested ${what} groups (${names}) was successful.\n`);
  else {
    await out.write(`\nError: Deletion of some ${what} groups failed:\n${failed.join('\n')}\n`);
    if (done.length > 0) await out.write(`\nThese ${what} groups were deleted successfully: ${names}\n`);
  }
}

/** Errors that concern a whole group. */
export const GROUP_ERRORS: readonly number[] = [
  ErrorCode.INVALID_GROUP_ID,
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
  ErrorCode.NON_EMPTY_GROUP,
];

export const resetTable = (groupId: readonly string[], offsets: readonly (readonly [string, NewOffset])[]): string =>
  groupTable(
    [15, 15, 10, 0],
    [
      ...(groupId.length === 0 ? [] : [['GROUP', 'TOPIC', 'PARTITION', 'NEW-OFFSET']]),
      ...offsets.map(([group, { topic, partition, newOffset }]) => [group, topic, partition, newOffset]),
    ],
  );

/** Formats an assignment as `orders:0,1;payments:2`. */
export const assignedText = (assignment: readonly Assigned[]): string =>
  assignment
    .map(({ topic, partitions }) => `${topic}:${partitions.toSorted((a, b) => a - b).join(',')}`)
    .toSorted()
    .join(';');

export const countOf = (assignment: readonly Assigned[]): number =>
  assignment.reduce((sum, { partitions }) => sum + partitions.length, 0);

/** Parses `orders`, which selects all partitions of the topic, or `orders:0,1`. Throws UsageError. */
export function partitionsIn(text: string): TopicPartitions {
  const found = topicPartitionsOf(text);
  if (found === undefined) throw new UsageError(`Invalid topic arg '${text}', expected topic name and partitions`);
  return found;
}

/**
 * Parses a time. If the time is invalid, prints Java's message to standard output, and a hint instead of Java's stack trace to
 * standard error.
 */
export function readTime(parse: (text: string) => number, text: string, example: string): number {
  try {
    return parse(text);
  } catch (error) {
    tell(`${text} cannot be read; write it as ${example}\n`);
    throw error;
  }
}

export const dateIn = (options: ToolOptions): number | undefined => {
  const date = options.value('to-datetime');
  return date === undefined ? undefined : readTime(dateTimeMs, date, '2026-01-31T12:00:00.000, in UTC');
};

/** Returns whether a group passes the filter `--state` or `--type`. */
export function isListed(options: ToolOptions, option: string, value: string): boolean {
  const wanted = options.value(option);
  return (
    wanted === undefined ||
    wanted
      .toLowerCase()
      .split(',')
      .map((one) => one.trim())
      .includes(value.toLowerCase())
  );
}

/** The actions that accept these options. */
const AVAILABLE_FOR: Readonly<Record<string, readonly string[]>> = {
  members: ['describe'],
  offsets: ['describe'],
  verbose: ['describe'],
  state: ['describe', 'list'],
  type: ['list'],
};

/** Validates the combination of options. Throws UsageError. */
export function checkGroupOptions(options: ToolOptions): void {
  const needsOne = (action: string, ...needed: readonly string[]): void => {
    if (options.has(action) && !needed.some((name) => options.has(name)))
      throw new UsageError(`Option [${action}] takes one of these options: ${needed.map((name) => `[${name}]`).join(', ')}`);
  };
  const scopes = ['all-groups', 'group'];
  for (const action of ['describe', 'delete']) needsOne(action, ...scopes);
  const views = ['members', 'offsets', 'state'].filter((name) => options.has(name));
  if (options.has('describe') && views.length > 1)
    throw new UsageError('Option [describe] takes at most one of these options: [members], [offsets], [state]');
  if (options.has('describe') && options.value('state') !== undefined)
    throw new UsageError('Option [describe] does not take a value for [state]');
  if (options.has('delete-offsets') && !(options.has('group') && options.has('topic')))
    throw new UsageError('Option [delete-offsets] takes the following options: [group], [topic]');
  const isReadOnly = options.has('list') || options.has('describe');
  if (!isReadOnly && options.has('execute') && options.has('dry-run'))
    throw new UsageError('Option [reset-offsets] only accepts one of [execute] and [dry-run]');
  const unavailable = Object.entries(AVAILABLE_FOR).filter(
    ([name, of]) => options.has(name) && !of.some((one) => options.has(one)),
  );
  if (unavailable.length > 0)
    throw new UsageError(
      `Option(s) [${unavailable.map(([name]) => name).join(', ')}] are unavailable given other options on the command line`,
    );
  options.values('topic').forEach(partitionsIn);
  options.exclude('group', 'all-groups', 'list');
  options.exclude('topic', 'list', 'describe');
}

export function onlyAction(options: ToolOptions, actions: readonly string[], end = ''): string {
  const [action, ...others] = actions.filter((name) => options.has(name));
  if (action === undefined || others.length > 0)
    throw new UsageError(`Command must include exactly one action: ${actions.map((name) => `--${name}`).join(', ')}${end}`);
  return action;
}
