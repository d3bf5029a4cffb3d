/** Separates the address of a schema registry from the login that users write into it. */
import { tryOrUndefined } from '../../basics/thrown.ts';

export interface RegistryAddress {
  /** Without the login, so that messages may show it. */
  readonly url: string;
  /** `USER:PASSWORD`, as HTTP's Basic authentication sends it. */
  readonly login: string | undefined;
}

/** The login ends at the last `@`. `new URL` would end it at a slash, which most secrets of Confluent Cloud have. */
const ADDRESS_PATTERN = /^(\w+:\/\/)(?:(.*)@)?([^/?#@]+(?:\/[^?#@]*)?)$/s;

/** Undefined if the text is no URL without a query, or if a `%` in its login begins no escape. */
export function parseRegistryAddress(text: string): RegistryAddress | undefined {
  const [, scheme = '', escapedLogin = '', rest = ''] = ADDRESS_PATTERN.exec(text) ?? [];
  const login = tryOrUndefined(() => decodeURIComponent(escapedLogin));
  if (login === undefined || !URL.canParse(scheme + rest)) return undefined;

  // Writes the default context as `:.:`, because `new URL` removes a path segment that is only a
  // dot.
  const { protocol, host, pathname } = new URL(
    scheme + rest.replace(/\/contexts\/\.\/*$/, '/contexts/:.:'),
  );
  const url = `${protocol}//${host}${pathname.replace(/\/+$/, '')}`;
  if (login === '' || login.startsWith(':')) return { url, login: undefined };
  return { url, login: login.includes(':') ? login : `${login}:` };
}

/** `place` is where the URL stands. The example keeps its scheme, which may encrypt the password. */
export const formatLoginAdvice = (url: string, place: string): string =>
  `write them into ${place}, as in ${url.replace('://', '://USER:PASSWORD@')}`;
