/**
 * Authenticates clients of the schema registry, and checks their permissions. They authenticate
 * like clients of a listener on the same address. The ACLs of a topic apply to its subjects.
 */
import type { Authorizer } from '../../api/authorizer.ts';
import { isSameSecret } from '../../basics/same-secret.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { RegistryError } from '../../registry/errors.ts';
import { unauthorizedError, type Permission } from '../../registry/permissions.ts';
import type { RegistryAuthenticator } from '../../registry/registry-http.ts';
import { AclOperation, CLUSTER_RESOURCE_NAME, ResourceType } from '../../wire/acl.ts';
import { ANONYMOUS_PRINCIPAL } from '../../wire/principal.ts';
import type { Principal, Requester } from '../../wire/requester.ts';
import { usesSasl } from '../../wire/security-protocol.ts';
import type { HttpRequest } from '../../world/http.ts';
import type { RunningBroker } from '../../broker/composition.ts';
import { type Listener, parseListenerConfigs } from '../../server/listener-config.ts';
import { loadHttpAccess } from '../http-access.ts';
import type { OwnRegistryConfig } from './own-registry-config.ts';
import { PasswordLogin } from './password-login.ts';

/** The parts of a running broker that its registry uses. */
export type RegistryHost = Pick<
  RunningBroker,
  'services' | 'securities' | 'getInternalDispatch' | 'remoteBrokers'
>;

/** The operation that a client needs on the topic of a subject. */
const ACL_OPERATION_BY_PERMISSION: Readonly<Record<Permission, AclOperation>> = {
  read: AclOperation.DESCRIBE,
  register: AclOperation.WRITE,
  delete: AclOperation.DELETE,
  configure: AclOperation.ALTER_CONFIGS,
};

const ADMIT_EVERYONE: RegistryAuthenticator = { authenticate: () => Promise.resolve(() => true) };

/**
 * Creates the registry's authenticator, which applies the logins and ACLs of the listener at the
 * address that a client has used. A client with `config.token` as its user name may do everything.
 */
export async function loadRegistryAuthenticator(
  settings: BrokerConfigs,
  config: OwnRegistryConfig,
  getHost: () => RegistryHost,
): Promise<RegistryAuthenticator> {
  const getAccessAt = await loadHttpAccess(settings, config);
  const authenticatorByListener = new Map(
    parseListenerConfigs(settings).clientListeners.map((listener) => [
      listener.name,
      createRegistryAuthenticator(listener, getHost) ?? ADMIT_EVERYONE,
    ]),
  );

  const { token } = config;
  const adminAuthorizationHeader = token && `Basic ${Buffer.from(`${token}:`).toString('base64')}`;
  return {
    async authenticate(request) {
      const isAdmin =
        adminAuthorizationHeader &&
        isSameSecret(request.headers['authorization'] ?? '', adminAuthorizationHeader);
      if (isAdmin) return () => true;

      const listener = getAccessAt(request.localHost).registryListener;
      if (listener === undefined) throw createAddressError(request.localHost, config);

      const authenticator = authenticatorByListener.get(listener.name);
      if (authenticator === undefined) {
        throw new Error(`the schema registry has no logins for the listener ${listener.name}`);
      }
      return authenticator.authenticate(request);
    },
  };
}

function createAddressError(address: string, { demandsLogin }: OwnRegistryConfig): RegistryError {
  const reason = demandsLogin
    ? 'the SCHEMA_REGISTRY_ variables demand a login, but no Kafka listener on that address provides one; add a listener with SASL, or remove the variables'
    : 'no Kafka listener is on that address, or it has stricter TLS settings than the registry; make a listener on that address the first in listeners';
  return new RegistryError(403, `The schema registry serves no clients at ${address}: ${reason}`);
}

/**
 * Creates the authenticator for clients to whom the logins of this listener apply. Returns
 * undefined if it has no SASL and the broker has no authorizer, so that every client may do
 * everything.
 */
export function createRegistryAuthenticator(
  { name: listenerName, securityProtocol }: Listener,
  getHost: () => RegistryHost,
): RegistryAuthenticator | undefined {
  if (!usesSasl(securityProtocol) && getHost().services.authorizer === undefined) return undefined;

  const loginByHost = new WeakMap<RegistryHost, PasswordLogin>();
  const authenticateRequest = async (request: HttpRequest): Promise<Principal> => {
    const broker = getHost();
    const { tls, sasl } = broker.securities.get(listenerName) ?? {};
    if (sasl === undefined) {
      return tls?.resolvePrincipal(request.tlsPeer?.()) ?? ANONYMOUS_PRINCIPAL;
    }

    const login = loginByHost.getOrInsertComputed(
      broker,
      () => new PasswordLogin(sasl, broker.services),
    );
    const principal = await login.authenticate(request.headers['authorization'] ?? '');
    if (principal === undefined) throw unauthorizedError();
    return principal;
  };

  return {
    async authenticate(request) {
      // Refuse a client that has already disconnected. Its address is unknown, so an ACL that
      // denies this address would not apply.
      const { remoteHost = '' } = request;
      if (remoteHost === '') throw unauthorizedError();

      const requester = {
        principal: await authenticateRequest(request),
        host: remoteHost,
        listenerName,
        securityProtocol,
      };
      const { authorizer } = getHost().services;
      return (topic, permission) =>
        authorizer === undefined || isAllowed(authorizer, requester, topic, permission);
    },
  };
}

/**
 * Checks the permission against the ACLs of the topic. Without a topic, the permission concerns the
 * whole registry, and the ACLs of the cluster apply.
 */
function isAllowed(
  authorizer: Authorizer,
  requester: Requester,
  topic: string | undefined,
  permission: Permission,
): boolean {
  if (authorizer.allowsAll) return true;

  const resourceType = topic === undefined ? ResourceType.CLUSTER : ResourceType.TOPIC;
  const name = topic ?? CLUSTER_RESOURCE_NAME;
  const operation = ACL_OPERATION_BY_PERMISSION[permission];

  const allowedNames = authorizer.allowed(requester, operation, resourceType, [name], {
    apiName: 'SchemaRegistry',
  });
  return allowedNames.has(name);
}
