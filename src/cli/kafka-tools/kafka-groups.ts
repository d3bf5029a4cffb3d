/** `kafka-groups`: Apache Kafka's GroupsCommand, for groups of all types. */
import { type ListedGroup, listGroups } from '../../admin/groups.ts';
import { column, type Tool } from './tool.ts';
import { type ToolOptions, UsageError } from './tool-options.ts';

const FILTERS = ['consumer', 'share', 'streams'];

export const KAFKA_GROUPS: Tool = {
  async run({ client, options, out }) {
    if (!options.has('list')) throw new UsageError('Command must include exactly one action: --list');
    options.exclude('consumer', 'group-type', 'protocol', 'share', 'streams');
    options.exclude('share', 'consumer', 'group-type', 'protocol', 'streams');
    const rows = (await listGroups(client))
      .filter((group) => isWanted(group, options))
      .map(({ groupId, type, protocolType }) => [groupId, type.slice(0, 1).toUpperCase() + type.slice(1), protocolType]);
    const width = Math.max(20, ...rows.flat().map(({ length }) => length));
    await out.write(`${['GROUP', 'TYPE', 'PROTOCOL'].map((name) => column(name, width)).join(' ')}\n`);
    await out.write(rows.map((row) => `${row.map((cell) => `${column(cell, width)} `).join('')}\n`).join(''));
    return 0;
  },
  complaint: { prefix: 'Error while executing groups command :', exitCode: 1 },
};

function isWanted({ type, protocolType }: ListedGroup, options: ToolOptions): boolean {
  const [wantedType, protocol] = [options.value('group-type')?.toLowerCase(), options.value('protocol')];
  if (wantedType !== undefined || protocol !== undefined)
    return (wantedType === undefined || type === wantedType) && (protocol === undefined || protocolType === protocol);
  const filter = FILTERS.find((name) => options.has(name));
  if (filter === 'consumer') return protocolType === 'consumer' || protocolType === '' || type === 'consumer';
  return filter === undefined || type === filter;
}
