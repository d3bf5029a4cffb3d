/**
 * Gets tokens for OAUTHBEARER from the same sources as Java clients: a token endpoint, a file, or
 * the claims of an unsecured token in the login module.
 */
import { type SaslResponder, createBearerResponder } from '../../security/sasl-client.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Clock } from '../../world/clock.ts';
import type { TlsTerms } from '../../world/network.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { NodeDocumentFetcher } from '../../world/node/node-documents.ts';
import { getClientFiles } from './client-machine.ts';
import { type Properties, createConfigFailure } from './client-file.ts';

/** Reads TLS settings from `ssl.*` configs. */
export type TlsSettingsLoader = (properties: Properties, sourceName: string) => TlsTerms;

interface OAuthLoginContext {
  readonly properties: Properties;
  readonly sourceName: string;
  /** The options of the login module. */
  readonly options: Properties;
  readonly loadTlsSettings: TlsSettingsLoader;
}

const CALLBACK_HANDLER_CONFIG = 'sasl.login.callback.handler.class';
const URL_CONFIG = 'sasl.oauthbearer.token.endpoint.url';
const JWT_RETRIEVER_CONFIG = 'sasl.oauthbearer.jwt.retriever.class';
const SUPPORTED_RETRIEVER_PATTERN = /\.(?:Default|ClientCredentials|File)JwtRetriever$/;
const OAUTH_JAVA_PACKAGE = 'org.apache.kafka.common.security.oauthbearer';
const DEFAULT_TOKEN_LIFETIME_SECONDS = 3600;
/**
 * The fraction of a token's lifetime after which it is renewed. This is Java's default of
 * sasl.login.refresh.window.factor.
 */
const REFRESH_WINDOW_FACTOR = 0.8;

/** Returns a function that begins an authentication with a valid token. */
export function createBearerLogin(context: OAuthLoginContext): () => Promise<SaslResponder> {
  const handlerClass = context.properties.get(CALLBACK_HANDLER_CONFIG);
  const isSigned = handlerClass?.endsWith('.OAuthBearerLoginCallbackHandler') === true;
  const getToken = isSigned
    ? createSignedTokenProvider(context)
    : createUnsecuredTokenProvider(context);
  const extensions = pickOptionsWithPrefix(
    isSigned ? 'extension_' : 'unsecuredLoginExtension_',
    context.options,
  );

  return async () => {
    try {
      return createBearerResponder(await getToken(), extensions);
    } catch (error) {
      throw new Error(`the client has no token from ${URL_CONFIG}: ${getErrorMessage(error)}`, {
        cause: error,
      });
    }
  };
}

const pickOptionsWithPrefix = (prefix: string, options: Properties): [string, string][] =>
  [...options]
    .filter(([name]) => name.startsWith(prefix))
    .map(([name, value]) => [name.slice(prefix.length), value]);

const encodeJwtPart = (part: object): string =>
  Buffer.from(JSON.stringify(part)).toString('base64url');

function createUnsecuredTokenProvider({ options, sourceName }: OAuthLoginContext): () => string {
  const stringClaims = pickOptionsWithPrefix('unsecuredLoginStringClaim_', options);
  const numberClaims = pickOptionsWithPrefix('unsecuredLoginNumberClaim_', options).map(
    ([name, value]) => [name, Number(value)],
  );
  // As in Java, the first character of a list claim's value is the delimiter of its items.
  const listClaims = pickOptionsWithPrefix('unsecuredLoginListClaim_', options).map(
    ([name, value]) => [name, value.slice(1).split(value[0] ?? '')],
  );
  const claims = Object.fromEntries([...stringClaims, ...numberClaims, ...listClaims]) as Readonly<
    Record<string, unknown>
  >;

  const principalClaimName = options.get('unsecuredLoginPrincipalClaimName') ?? 'sub';
  if (claims[principalClaimName] === undefined) {
    throw createConfigFailure(
      'sasl.jaas.config',
      sourceName,
      `has no unsecuredLoginStringClaim_${principalClaimName}; for tokens of an endpoint or a file set ${CALLBACK_HANDLER_CONFIG}=${OAUTH_JAVA_PACKAGE}.OAuthBearerLoginCallbackHandler`,
    );
  }

  const lifetimeSeconds = Number(
    options.get('unsecuredLoginLifetimeSeconds') ?? DEFAULT_TOKEN_LIFETIME_SECONDS,
  );
  return () => {
    const issuedAtSeconds = new NodeClock().now() / 1000;
    const header = { alg: 'none' };
    const payload = { iat: issuedAtSeconds, exp: issuedAtSeconds + lifetimeSeconds, ...claims };
    return `${encodeJwtPart(header)}.${encodeJwtPart(payload)}.`;
  };
}

function createSignedTokenProvider(context: OAuthLoginContext): () => Promise<string> {
  const { properties, sourceName, options } = context;
  const retriever = properties.get(JWT_RETRIEVER_CONFIG);
  if (retriever !== undefined && !SUPPORTED_RETRIEVER_PATTERN.test(retriever)) {
    throw createConfigFailure(
      JWT_RETRIEVER_CONFIG,
      sourceName,
      `${retriever} is not supported; there are ${OAUTH_JAVA_PACKAGE}.ClientCredentialsJwtRetriever and FileJwtRetriever`,
    );
  }

  const urlText = properties.get(URL_CONFIG) ?? '';
  const url = URL.canParse(urlText) ? new URL(urlText) : undefined;
  if (url?.protocol === 'file:') {
    return async () => (await new NodeDocumentFetcher(getClientFiles()).read(urlText)).trim();
  }
  if (url === undefined || !/^https?:$/.test(url.protocol)) {
    throw createConfigFailure(URL_CONFIG, sourceName, 'has to be an https, http or file URL');
  }

  const readCredential = (part: 'id' | 'secret', option: string): string => {
    const name = `sasl.oauthbearer.client.credentials.client.${part}`;
    const value = properties.get(name) ?? options.get(option);
    if (value === undefined) {
      throw createConfigFailure(
        name,
        sourceName,
        `is missing, and so is ${option} in sasl.jaas.config`,
      );
    }

    return properties.get('sasl.oauthbearer.header.urlencode') === 'true'
      ? encodeURIComponent(value)
      : value;
  };

  const clientId = readCredential('id', 'clientId');
  const clientSecret = readCredential('secret', 'clientSecret');
  const basicCredentials = Buffer.from(`${clientId}:${clientSecret}`).toString('base64');

  const scope = properties.get('sasl.oauthbearer.scope') ?? options.get('scope');
  const form = new URLSearchParams({
    grant_type: 'client_credentials',
    ...(scope === undefined ? {} : { scope }),
  });
  // The login module may have `ssl.*` options for this endpoint.
  const tls = url.protocol === 'https:' ? context.loadTlsSettings(options, sourceName) : undefined;

  return withTokenCache(async () => {
    const headers = { authorization: `Basic ${basicCredentials}` };
    const responseBody = await new NodeDocumentFetcher().post(urlText, form, tls, headers);
    const token = parseAccessToken(responseBody);
    if (token === undefined) throw new Error(`the response of ${url.host} has no access_token`);
    return token;
  }, new NodeClock());
}

/**
 * Shares a token between connections, and requests the next one before it expires. While the
 * endpoint fails, the old token is used until it expires.
 */
export function withTokenCache(
  requestToken: () => Promise<string>,
  clock: Pick<Clock, 'now'>,
): () => Promise<string> {
  let cachedToken:
    | { readonly token: string; readonly renewsAtMs: number; readonly expiresAtMs: number }
    | undefined;
  let pendingRenewal: Promise<string> | undefined;

  const renewToken = async (): Promise<string> => {
    try {
      const token = await requestToken();
      const expiresAtMs = parseTokenExpiryMs(token);
      cachedToken = {
        token,
        expiresAtMs,
        renewsAtMs: clock.now() + REFRESH_WINDOW_FACTOR * (expiresAtMs - clock.now()),
      };
      return token;
    } catch (error) {
      if (cachedToken === undefined || clock.now() >= cachedToken.expiresAtMs) throw error;
      return cachedToken.token;
    }
  };

  return async () => {
    if (cachedToken !== undefined && clock.now() < cachedToken.renewsAtMs) return cachedToken.token;

    pendingRenewal ??= renewToken().finally(() => {
      pendingRenewal = undefined;
    });
    return pendingRenewal;
  };
}

/** Returns 0 for a token without a readable expiry, which is therefore never reused. */
function parseTokenExpiryMs(token: string): number {
  try {
    const payload = Buffer.from(token.split('.')[1] ?? '', 'base64url').toString();
    const { exp } = JSON.parse(payload) as { readonly exp?: unknown };
    return typeof exp === 'number' ? exp * 1000 : 0;
  } catch {
    return 0;
  }
}

function parseAccessToken(responseBody: string): string | undefined {
  try {
    const { access_token: token } = JSON.parse(responseBody) as { readonly access_token?: unknown };
    return typeof token === 'string' && token !== '' ? token : undefined;
  } catch {
    return undefined;
  }
}
