/** `kafka-groups`: Apache Kafka's GroupsCommand, for groups of all types. */
import { type ListedGroup, listGroups } from '../../admin/groups.ts';
import { capitalize } from '../../basics/capitalize.ts';
import { padColumn, type KafkaTool } from './tool.ts';
import { type ToolOptions, UsageError } from './tool-options.ts';

const GROUP_TYPE_FLAGS = ['consumer', 'share', 'streams'];
const GROUP_TYPES = ['classic', ...GROUP_TYPE_FLAGS];

export const KAFKA_GROUPS: KafkaTool = {
  async run({ client, options, output }) {
    checkOptions(options);

    const groups = await listGroups(client);
    const rows = groups
      .filter((group) => matchesFilters(group, options))
      .map(({ groupId, type, protocolType }) => [groupId, capitalize(type), protocolType]);

    const width = Math.max(20, ...rows.flat().map(({ length }) => length));
    const headerCells = ['GROUP', 'TYPE', 'PROTOCOL'].map((name) => padColumn(name, width));
    await output.write(`${headerCells.join(' ')}\n`);

    const formatCell = (cell: string): string => `${padColumn(cell, width)} `;
    const lines = rows.map((row) => `${row.map(formatCell).join('')}\n`);
    await output.write(lines.join(''));
    return 0;
  },
  errorFormat: { prefix: 'Error while executing groups command :', exitCode: 1 },
};

function checkOptions(options: ToolOptions): void {
  if (!options.has('list')) throw new UsageError('Command must include exactly one action: --list');

  const requestedType = options.value('group-type')?.toLowerCase();
  if (requestedType !== undefined && !GROUP_TYPES.includes(requestedType)) {
    throw new UsageError('--group-type must be a valid group type.');
  }

  options.forbidTogether('consumer', 'group-type', 'protocol', 'share', 'streams');
  options.forbidTogether('share', 'consumer', 'group-type', 'protocol', 'streams');
  const selectsStreamsGroups = (requestedType ?? options.value('protocol')) === 'streams';
  if (!selectsStreamsGroups) options.forbidTogether('streams', 'group-type', 'protocol');
}

function matchesFilters({ type, protocolType }: ListedGroup, options: ToolOptions): boolean {
  const requestedType = options.value('group-type')?.toLowerCase();
  const protocol = options.value('protocol');
  if (requestedType !== undefined || protocol !== undefined) {
    return (
      (requestedType === undefined || type === requestedType) &&
      (protocol === undefined || protocolType === protocol)
    );
  }

  const filter = GROUP_TYPE_FLAGS.find((name) => options.has(name));
  if (filter === 'consumer') {
    return protocolType === 'consumer' || protocolType === '' || type === 'consumer';
  }
  return filter === undefined || type === filter;
}
