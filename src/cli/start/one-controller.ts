/**
 * Supports Compose files with several controllers. The first voter becomes the only controller. Other nodes become plain brokers,
 * or idle if they are controllers only.
 */
import type { SettingsSource } from '../../broker/settings/settings.ts';

/** `isIdle`: the node is only a controller, and not the first one. It then does nothing. */
export function withOneController(sources: readonly SettingsSource[]) {
  const valueOf = (name: string): string => sources.findLast(({ values }) => values.has(name))?.values.get(name) ?? '';
  const listOf = (name: string): string[] =>
    valueOf(name)
      .split(',')
      .map((entry) => entry.trim())
      .filter((entry) => entry !== '');
  const [first = '', ...others] = listOf('controller.quorum.voters');
  const roles = listOf('process.roles');
  if (others.length === 0 || !roles.includes('controller')) return { sources, isIdle: false };
  const [id] = first.split('@');
  const nodeId = valueOf('node.id') || valueOf('broker.id');
  const isFirst = id === nodeId;
  const isIdle = !isFirst && !roles.includes('broker');
  const values = new Map([['controller.quorum.voters', first]]);
  if (!isFirst) {
    const controllers = listOf('controller.listener.names').map((name) => `${name.toUpperCase()}://`);
    const isOfController = (listener: string): boolean => controllers.some((one) => listener.toUpperCase().startsWith(one));
    values.set('process.roles', 'broker');
    values.set(
      'listeners',
      listOf('listeners')
        .filter((listener) => !isOfController(listener))
        .join(','),
    );
  }
  const part = isFirst ? 'this one' : `node ${id}, and this node is ${isIdle ? 'not needed' : 'a broker only'}`;
  const warnings = [
    `controller.quorum.voters names ${others.length + 1} controllers; the cluster has one: ${part}. ` +
      `Node ${id} must not stop: no other node takes over. Until it runs again, no leaders are elected, no topics are created, ` +
      'no broker can start, and writes with acks=all wait if an in-sync replica is down',
  ];
  return { sources: [...sources, { origin: 'one controller', values, warnings }], isIdle };
}
