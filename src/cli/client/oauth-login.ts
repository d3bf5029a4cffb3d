/**
 * Gets tokens for OAUTHBEARER from the same sources as Java clients: a token endpoint, a file, or the claims of an unsecured
 * token in the login module.
 */
import { type Answers, bearerAnswers } from '../../security/sasl-client.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Clock } from '../../world/clock.ts';
import type { TlsTerms } from '../../world/network.ts';
import { NodeClock } from '../../world/node-clock.ts';
import { NodeDocuments } from '../../world/node-documents.ts';
import { type Properties, refused } from './client-file.ts';

/** Reads TLS settings from `ssl.*` configs. */
export type TrustOf = (properties: Properties, where: string) => TlsTerms;

interface Source {
  readonly properties: Properties;
  readonly where: string;
  /** The options of the login module. */
  readonly options: Properties;
  readonly trust: TrustOf;
}

const HANDLER = 'sasl.login.callback.handler.class';
const URL_CONFIG = 'sasl.oauthbearer.token.endpoint.url';
const RETRIEVER = 'sasl.oauthbearer.jwt.retriever.class';
const RETRIEVERS = /\.(?:Default|ClientCredentials|File)JwtRetriever$/;
const OAUTH = 'org.apache.kafka.common.security.oauthbearer';
const LIFETIME_SECONDS = 3600;
/** The default of sasl.login.refresh.window.factor. */
const REFRESH_WINDOW_FACTOR = 0.8;

/** Returns a function that begins an authentication with a valid token. */
export function bearerLogin(source: Source): () => Promise<Answers> {
  const isSigned = source.properties.get(HANDLER)?.endsWith('.OAuthBearerLoginCallbackHandler') === true;
  const token = isSigned ? signedToken(source) : unsecuredToken(source);
  const extensions = startingWith(isSigned ? 'extension_' : 'unsecuredLoginExtension_', source.options);
  return async () => {
    try {
      return bearerAnswers(await token(), extensions);
    } catch (error) {
      throw new Error(`the client has no token from ${URL_CONFIG}: ${getErrorMessage(error)}`, { cause: error });
    }
  };
}

const startingWith = (prefix: string, options: Properties): [string, string][] =>
  [...options].filter(([name]) => name.startsWith(prefix)).map(([name, value]) => [name.slice(prefix.length), value]);

function unsecuredToken({ options, where }: Source): () => string {
  const texts = startingWith('unsecuredLoginStringClaim_', options);
  const numbers = startingWith('unsecuredLoginNumberClaim_', options).map(([name, value]) => [name, Number(value)]);
  const lists = startingWith('unsecuredLoginListClaim_', options).map(([name, value]) => [
    name,
    value.slice(1).split(value[0] ?? ''),
  ]);
  const claims = Object.fromEntries([...texts, ...numbers, ...lists]) as Readonly<Record<string, unknown>>;
  const principal = options.get('unsecuredLoginPrincipalClaimName') ?? 'sub';
  if (claims[principal] === undefined)
    throw refused(
      'sasl.jaas.config',
      where,
      `has no unsecuredLoginStringClaim_${principal}; for tokens of an endpoint or a file set ${HANDLER}=${OAUTH}.OAuthBearerLoginCallbackHandler`,
    );
  const lifetime = Number(options.get('unsecuredLoginLifetimeSeconds') ?? LIFETIME_SECONDS);
  return () => {
    const issued = new NodeClock().now() / 1000;
    const parts = [{ alg: 'none' }, { iat: issued, exp: issued + lifetime, ...claims }];
    return `${parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')}.`;
  };
}

function signedToken(source: Source): () => Promise<string> {
  const { properties, where, options } = source;
  const retriever = properties.get(RETRIEVER);
  if (retriever !== undefined && !RETRIEVERS.test(retriever))
    throw refused(
      RETRIEVER,
      where,
      `${retriever} is not supported; there are ${OAUTH}.ClientCredentialsJwtRetriever and FileJwtRetriever`,
    );
  const text = properties.get(URL_CONFIG) ?? '';
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.protocol === 'file:') return async () => (await new NodeDocuments().read(text)).trim();
  if (url === undefined || !/^https?:$/.test(url.protocol))
    throw refused(URL_CONFIG, where, 'has to be an https, http or file URL');
  const credential = (part: 'id' | 'secret', option: string): string => {
    const name = `sasl.oauthbearer.client.credentials.client.${part}`;
    const value = properties.get(name) ?? options.get(option);
    if (value === undefined) throw refused(name, where, `is missing, and so is ${option} in sasl.jaas.config`);
    return properties.get('sasl.oauthbearer.header.urlencode') === 'true' ? encodeURIComponent(value) : value;
  };
  const login = Buffer.from(`${credential('id', 'clientId')}:${credential('secret', 'clientSecret')}`).toString('base64');
  const scope = properties.get('sasl.oauthbearer.scope') ?? options.get('scope');
  const form = new URLSearchParams({ grant_type: 'client_credentials', ...(scope === undefined ? {} : { scope }) });
  // The login module may have `ssl.*` options for this endpoint.
  const tls = url.protocol === 'https:' ? source.trust(options, where) : undefined;
  return reused(async () => {
    const token = tokenIn(await new NodeDocuments().post(text, form, tls, { authorization: `Basic ${login}` }));
    if (token === undefined) throw new Error(`the response of ${url.host} has no access_token`);
    return token;
  }, new NodeClock());
}

/**
 * Shares a token between connections, and requests the next one before it expires. While the endpoint fails, the old token is
 * used until it expires.
 */
export function reused(request: () => Promise<string>, clock: Pick<Clock, 'now'>): () => Promise<string> {
  let known: { readonly token: string; readonly renewsAtMs: number; readonly expiresAtMs: number } | undefined;
  let requesting: Promise<string> | undefined;
  const renewed = async (): Promise<string> => {
    try {
      const token = await request();
      const expiresAtMs = expiryMsOf(token);
      known = { token, expiresAtMs, renewsAtMs: clock.now() + REFRESH_WINDOW_FACTOR * (expiresAtMs - clock.now()) };
      return token;
    } catch (error) {
      if (known === undefined || clock.now() >= known.expiresAtMs) throw error;
      return known.token;
    }
  };
  return async () => {
    if (known !== undefined && clock.now() < known.renewsAtMs) return known.token;
    requesting ??= renewed().finally(() => (requesting = undefined));
    return requesting;
  };
}

/** Returns 0 for a token without a readable expiry, which is therefore never reused. */
function expiryMsOf(token: string): number {
  try {
    const { exp } = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) as { readonly exp?: unknown };
    return typeof exp === 'number' ? exp * 1000 : 0;
  } catch {
    return 0;
  }
}

function tokenIn(text: string): string | undefined {
  try {
    const { access_token: token } = JSON.parse(text) as { readonly access_token?: unknown };
    return typeof token === 'string' && token !== '' ? token : undefined;
  } catch {
    return undefined;
  }
}
