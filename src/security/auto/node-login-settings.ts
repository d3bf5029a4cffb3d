/** The settings with which the nodes of a cluster log in to each other, as a super user. */
import type { Random } from '../../world/random.ts';
import { formatJaasConfig, LOGIN_MODULES, toJaasUserOptions } from '../login-modules.ts';

export const NODE_USER = 'blumfeld-node';
const PASSWORD_BYTES = 24;

export const createNodePassword = (random: Random): string =>
  random.bytes(PASSWORD_BYTES).toString('base64url');

export function* generateSuperUserSettings(
  nodeSettings: ReadonlyMap<string, string>,
): Iterable<readonly [string, string]> {
  if (!nodeSettings.get('authorizer.class.name')) return;

  const superUsers = nodeSettings.get('super.users') ?? '';
  const separator = superUsers === '' ? '' : ';';
  yield ['super.users', `${superUsers}${separator}User:${NODE_USER}`];
}

export function* generateLoginSettings(
  listener: string,
  password: string,
): Iterable<readonly [string, string]> {
  const prefix = `listener.name.${listener.toLowerCase()}`;
  const options = [
    ['username', NODE_USER] as const,
    ['password', password] as const,
    ...toJaasUserOptions([[NODE_USER, password]]),
  ];

  yield [`${prefix}.sasl.enabled.mechanisms`, 'PLAIN'];
  yield [`${prefix}.plain.sasl.jaas.config`, formatJaasConfig(LOGIN_MODULES.PLAIN, options)];
}
