/**
 * What protects a broker's data from strangers and from deletion, and which settings decide that.
 * The settings are not validated yet. An invalid number gives NaN, which is never less than another
 * level, so the broker reports it.
 */
import { formatListWithConjunction } from '../../basics/shortened.ts';
import { splitCommaList } from '../../config/list.ts';
import {
  INTER_NODE_LISTENER_NAME,
  isClientAuthSetting,
  isSaslProtocol,
  isTlsProtocol,
  resolveListenerProtocols,
} from '../../config/listener-protocols.ts';
import { BROKER_CONFIGS_BY_NAME } from '../../config/sources.ts';

export interface ProtectedSetUp {
  readonly values: ReadonlyMap<string, string>;
  readonly hasUsers: boolean;
  readonly hasAutoTls: boolean;
}

export interface Protection {
  /** The name in the data directory's record. Other releases read it, too. */
  readonly key: string;
  /** Completes "this start would lose". */
  readonly description: string;
  /** Whether the level depends on this setting or flag. */
  readonly isInput: (name: string) => boolean;
  /**
   * A setting with which users give the protection up. Logins and TLS have none, because whoever
   * sets `listeners` may only want another address.
   */
  readonly waiver?: string;
  /** A higher level protects more. */
  readonly measure: (setUp: ProtectedSetUp) => number;
}

export const describeProtections = (protections: readonly Protection[]): string =>
  formatListWithConjunction(
    protections.map(({ description }) => description),
    Infinity,
    ' and ',
  );

const UNLIMITED = Number.MAX_SAFE_INTEGER;
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

const isOneOf =
  (...names: readonly string[]): Protection['isInput'] =>
  (name) =>
    names.includes(name);

export const PROTECTIONS: readonly Protection[] = [
  {
    key: 'login',
    description: 'the login',
    isInput: isOneOf('--user', 'listeners', 'listener.security.protocol.map'),
    measure: (setUp) => measureListeners(setUp, setUp.hasUsers, isSaslProtocol),
  },
  {
    key: 'tls',
    description: 'TLS',
    isInput: isOneOf('--tls', 'listeners', 'listener.security.protocol.map'),
    measure: (setUp) => measureListeners(setUp, setUp.hasAutoTls, isTlsProtocol),
  },
  {
    key: 'clientCertificates',
    description: 'the login with certificates',
    isInput: isClientAuthSetting,
    waiver: 'ssl.client.auth=none',
    measure: (setUp) =>
      measureListeners(setUp, setUp.hasAutoTls, isTlsProtocol) === 0
        ? 0
        : [...setUp.values].filter(
            ([name, text]) => isClientAuthSetting(name) && /^\s*required\s*$/i.test(text),
          ).length,
  },
  {
    key: 'acls',
    description: 'the authorizer',
    isInput: isOneOf('--user', 'authorizer.class.name'),
    waiver: 'authorizer.class.name=',
    measure: (setUp) => Number(hasAuthorizer(setUp)),
  },
  {
    key: 'denialWithoutAcl',
    description: 'the refusal of what no ACL allows',
    isInput: isOneOf('authorizer.class.name', 'allow.everyone.if.no.acl.found'),
    waiver: 'allow.everyone.if.no.acl.found=true',
    measure: (setUp) => {
      // The authorizer that `--user` adds allows such requests by default, and any other does not.
      const text = setUp.values.get('allow.everyone.if.no.acl.found');
      const isAllowed =
        text === undefined ? !setUp.values.has('authorizer.class.name') : /true/i.test(text);
      return Number(hasAuthorizer(setUp) && !isAllowed);
    },
  },
  {
    key: 'retentionMs',
    description: 'the longer retention',
    isInput: isOneOf('log.retention.ms', 'log.retention.minutes', 'log.retention.hours'),
    waiver: 'log.retention.ms=604800000',
    measure: ({ values }) => {
      if (values.has('log.retention.ms')) return readLimit(values, 'log.retention.ms');
      return values.has('log.retention.minutes')
        ? readLimit(values, 'log.retention.minutes', MINUTE_MS)
        : readLimit(values, 'log.retention.hours', HOUR_MS);
    },
  },
  {
    key: 'retentionBytes',
    description: 'the larger retention',
    isInput: isOneOf('log.retention.bytes'),
    waiver: 'log.retention.bytes=BYTES',
    measure: ({ values }) => readLimit(values, 'log.retention.bytes'),
  },
  {
    key: 'noDeletion',
    description: 'the cleanup policy that keeps old records',
    isInput: isOneOf('log.cleanup.policy'),
    waiver: 'log.cleanup.policy=delete',
    measure: ({ values }) => Number(!readSetting(values, 'log.cleanup.policy').includes('delete')),
  },
  {
    key: 'offsetsRetentionMinutes',
    description: 'the longer retention of committed offsets',
    isInput: isOneOf('offsets.retention.minutes'),
    waiver: 'offsets.retention.minutes=10080',
    measure: ({ values }) => readLimit(values, 'offsets.retention.minutes'),
  },
];

/** Returns 2 if all listeners for clients have the protection, 1 if some have it, and else 0. */
function measureListeners(
  { values }: ProtectedSetUp,
  isAddedByFlag: boolean,
  isProtected: (protocol: string) => boolean,
): number {
  if (isAddedByFlag) return 2;

  const controllerNames = splitCommaList(
    (values.get('controller.listener.names') ?? 'CONTROLLER').toUpperCase(),
  );
  // The listener that `--write-settings` adds for the nodes admits no client, and has no TLS.
  const results = [...resolveListenerProtocols(values)]
    .filter(([name]) => !controllerNames.includes(name))
    .filter(([name, protocol]) => name !== INTER_NODE_LISTENER_NAME || !isSaslProtocol(protocol))
    .map(([, protocol]) => isProtected(protocol));
  if (!results.includes(true)) return 0;
  return results.includes(false) ? 1 : 2;
}

function hasAuthorizer({ values, hasUsers }: ProtectedSetUp): boolean {
  const className = values.get('authorizer.class.name');
  return className === undefined ? hasUsers : className.trim() !== '';
}

const readSetting = (values: ProtectedSetUp['values'], name: string): string =>
  values.get(name) ?? BROKER_CONFIGS_BY_NAME.get(name)?.default ?? '';

function readLimit(values: ProtectedSetUp['values'], name: string, factor = 1): number {
  const limit = Number(readSetting(values, name));
  return limit < 0 ? UNLIMITED : Math.min(limit * factor, UNLIMITED);
}
