/** The users in the variables of Bitnami's image, and the listeners on which they may log in. */
import { splitCommaList } from '../../config/list.ts';
import { SettingsError } from '../../config/settings-error.ts';
import type { JaasModule } from '../../security/jaas.ts';
import {
  isSupportedSaslMechanism,
  LOGIN_MODULES,
  toJaasUserOptions,
} from '../../security/login-modules.ts';
import type { ImageVariables } from './image-variables.ts';

type SettingValues = ReadonlyMap<string, string>;
type Login = readonly [name: string, password: string];
type NodeRole = 'interBroker' | 'controller';

export interface BitnamiUsers extends Readonly<Record<NodeRole, Login>> {
  readonly clients: readonly Login[];
}

export const CLIENT_USER_VARIABLES = [
  'KAFKA_CLIENT_USERS',
  'KAFKA_CLIENT_PASSWORDS',
  'KAFKA_BROKER_USER',
  'KAFKA_BROKER_PASSWORD',
];

const NODE_VARIABLES_BY_ROLE = {
  interBroker: ['KAFKA_INTER_BROKER_USER', 'KAFKA_INTER_BROKER_PASSWORD'],
  controller: ['KAFKA_CONTROLLER_USER', 'KAFKA_CONTROLLER_PASSWORD'],
} as const;

export const USER_VARIABLES = [
  ...CLIENT_USER_VARIABLES,
  ...Object.values(NODE_VARIABLES_BY_ROLE).flat(),
];

export const MECHANISM_SETTING_BY_ROLE = {
  interBroker: 'sasl.mechanism.inter.broker.protocol',
  controller: 'sasl.mechanism.controller.protocol',
} as const;

const DEFAULT_USER = 'user';
const DEFAULT_CONTROLLER_USER = 'controller_user';
const DEFAULT_PASSWORD = 'bitnami';

/**
 * Reads the logins of clients, brokers and controllers. A missing password gets the image's default
 * only if `rules.hasDefaultPasswords` is set. Otherwise a broker or controller without a login of
 * its own uses the first login that exists.
 *
 * Returns undefined if there is no login at all. Throws SettingsError.
 */
export function readBitnamiUsers(variables: ImageVariables): BitnamiUsers | undefined {
  const { hasBitnamiDefaults, rules } = variables;
  const clients = readClientLogins(variables);

  const readNodeLogin = (role: NodeRole, defaultName: string): Login | undefined => {
    const [nameVariable, passwordVariable] = NODE_VARIABLES_BY_ROLE[role];
    const name = variables.get(nameVariable) ?? (hasBitnamiDefaults ? defaultName : undefined);
    const password =
      variables.get(passwordVariable) ?? (rules.hasDefaultPasswords ? DEFAULT_PASSWORD : undefined);
    return name === undefined || password === undefined ? undefined : [name, password];
  };

  const interBroker = readNodeLogin('interBroker', DEFAULT_USER);
  const controller = readNodeLogin('controller', DEFAULT_CONTROLLER_USER);
  const firstLogin = clients[0] ?? interBroker ?? controller;
  if (firstLogin === undefined) return undefined;

  return { clients, interBroker: interBroker ?? firstLogin, controller: controller ?? firstLogin };
}

function readClientLogins(variables: ImageVariables): readonly Login[] {
  const splitList = (text = ''): string[] => text.split(/[,;\s]+/).filter(Boolean);
  const nameList = variables.get('KAFKA_BROKER_USER') ?? variables.get('KAFKA_CLIENT_USERS');
  const passwordList =
    variables.get('KAFKA_BROKER_PASSWORD') ?? variables.get('KAFKA_CLIENT_PASSWORDS');

  const { hasDefaultPasswords } = variables.rules;
  const hasDefaultName = hasDefaultPasswords || passwordList !== undefined;
  const names = splitList(nameList ?? (hasDefaultName ? DEFAULT_USER : ''));
  const passwords = splitList(passwordList ?? (hasDefaultPasswords ? DEFAULT_PASSWORD : ''));
  if (names.length !== passwords.length) {
    throw new SettingsError(
      `KAFKA_CLIENT_USERS has ${splitList(nameList).length} names and KAFKA_CLIENT_PASSWORDS ${splitList(passwordList).length} passwords; write one for each`,
    );
  }

  return names.map((name, index) => [name, passwords[index] ?? '']);
}

/**
 * Returns whether nodes use this listener between brokers or for controllers; undefined if only
 * clients use it.
 */
export function findNodeRole(listener: string, settings: SettingValues): NodeRole | undefined {
  const namedListener = settings.get('inter.broker.listener.name');
  const interBrokerListeners =
    namedListener === undefined
      ? ['INTERNAL', settings.get('security.inter.broker.protocol') ?? 'PLAINTEXT']
      : [namedListener];
  if (interBrokerListeners.some((name) => name.trim().toLowerCase() === listener)) {
    return 'interBroker';
  }

  const controllerListeners = settings.get('controller.listener.names') ?? 'CONTROLLER';
  return splitCommaList(controllerListeners.toLowerCase()).includes(listener)
    ? 'controller'
    : undefined;
}

/**
 * Builds the JAAS login module with the users that may log in on this listener with this mechanism.
 * Undefined for a mechanism without passwords.
 */
export function buildLoginModule(
  users: BitnamiUsers,
  listener: string,
  mechanism: string,
  settings: SettingValues,
): JaasModule | undefined {
  if (!isSupportedSaslMechanism(mechanism) || mechanism === 'OAUTHBEARER') return undefined;

  const role = findNodeRole(listener, settings);
  const nodeLogins = role === undefined ? [] : [users[role]];
  const listenerLogins = [...(role === 'controller' ? [] : users.clients), ...nodeLogins];
  const logins = mechanism.startsWith('SCRAM')
    ? listScramLogins(users, mechanism, settings)
    : listenerLogins;

  const ownOptions = nodeLogins.flatMap(([name, password]) => [
    ['username', name] as const,
    ['password', password] as const,
  ]);
  return {
    className: LOGIN_MODULES[mechanism],
    options: new Map([...ownOptions, ...toJaasUserOptions(logins)]),
  };
}

/**
 * Returns the logins that Bitnami's image stores as SCRAM credentials for this mechanism. The
 * credentials are in the metadata, so they are valid on every listener that offers the mechanism.
 */
export function listScramLogins(
  users: BitnamiUsers,
  mechanism: string,
  settings: SettingValues,
): readonly Login[] {
  const isEnabled = splitCommaList(settings.get('sasl.enabled.mechanisms') ?? '').includes(
    mechanism,
  );
  const nodeLogins = (['interBroker', 'controller'] as const)
    .filter((role) => settings.get(MECHANISM_SETTING_BY_ROLE[role])?.trim() === mechanism)
    .map((role) => users[role]);
  return [...(isEnabled ? users.clients : []), ...nodeLogins];
}

export const isDefaultPassword = (password: string): boolean => password === DEFAULT_PASSWORD;
