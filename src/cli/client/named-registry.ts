/**
 * Finds the schema registry that a flag, a client's file or a variable names, with its login and
 * its CA. The file has the configs of Confluent's serializers, as Confluent Cloud writes them.
 */
import { splitCommaList } from '../../config/list.ts';
import {
  isRegistryAddress,
  REGISTRY_ADDRESS_DESCRIPTION,
  readRegistryCa,
} from '../../library/laboratory/registry-config.ts';
import {
  formatLoginAdvice,
  parseRegistryAddress,
  type RegistryAddress,
} from '../../registry/client/registry-address.ts';
import { SchemaRegistry } from '../../registry/client/schema-registry.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { createHttpClient } from '../../world/node/node-http-caller.ts';
import { NodeRandom } from '../../world/node/node-random.ts';
import { loadClientTlsSettings } from './client-config.ts';
import { createConfigFailure, type Properties } from './client-file.ts';
import { warn } from '../framework/warn.ts';
import { EXIT_CODE, Failure } from './failure.ts';
import type { Given, Origin } from './origin.ts';

export interface NamedRegistry {
  readonly client: SchemaRegistry;
  readonly origin: Origin;
}

export interface RegistrySources {
  /** The URL or the port of a flag. */
  readonly flag?: Given<string> | undefined;
  readonly file?:
    | { readonly properties: Properties; readonly sourceName: string; readonly origin: Origin }
    | undefined;
  readonly variable?: Given<string> | undefined;
  readonly caFile?: string | undefined;
}

type ClientFile = NonNullable<RegistrySources['file']>;

interface Login {
  /** `USER:PASSWORD`. */
  readonly text: string;
  /** What to do if the registry rejects it. */
  readonly advice: string;
}

const CONFIG_PREFIX = 'schema.registry.';
const URL_CONFIG = `${CONFIG_PREFIX}url`;
const CREDENTIALS_SOURCE_CONFIG = 'basic.auth.credentials.source';
const USER_INFO_CONFIG = 'basic.auth.user.info';

/** The flag wins over the file, and the file over the variable, as for the cluster. */
export function findNamedRegistry(sources: RegistrySources): NamedRegistry | undefined {
  const { flag, file, variable, caFile } = sources;
  // Confluent's clients take a list of the servers of one registry.
  const [fileUrl] = splitCommaList(file?.properties.get(URL_CONFIG) ?? '');

  const origin = flag?.origin ?? (fileUrl === undefined ? variable?.origin : file?.origin);
  const text = flag?.value ?? fileUrl ?? variable?.value;
  if (origin === undefined || text === undefined || text === '') return undefined;

  const isOfFile = flag === undefined && fileUrl !== undefined;
  const fileUrlPlace = `${URL_CONFIG} (${file?.sourceName})`;
  const place = isOfFile ? fileUrlPlace : origin.name;
  const address = parseAddress(text, place);
  const findSame = (otherText = ''): RegistryAddress | undefined => {
    const other = parseRegistryAddress(otherText);
    return other?.url === address.url ? other : undefined;
  };

  // A secret goes only to the registry beside which it stands, or to one that is typed with its file.
  const isTypedWithFile = flag !== undefined && file?.origin.kind === 'file';
  const isFileForRegistry = fileUrl === undefined ? isTypedWithFile : isOfFile || findSame(fileUrl);
  const ownFile = isFileForRegistry ? file : undefined;
  const login =
    getUrlLogin(address, place) ??
    (ownFile && (readLogin(ownFile) ?? getUrlLogin(findSame(fileUrl), fileUrlPlace))) ??
    (variable && getUrlLogin(findSame(variable.value), variable.origin.name));
  const ca =
    readRegistryCa({ schemaRegistry: address.url, schemaRegistryCa: caFile }) ??
    (ownFile && readTrustStore(ownFile));

  const retries = { clock: new NodeClock(), random: new NodeRandom() };
  const client = new SchemaRegistry(address.url, createHttpClient(ca), {
    retries,
    warn,
    login: login?.text,
    loginAdvice: login?.advice ?? formatLoginAdvice(address.url, place),
  });
  return { client, origin };
}

const getUrlLogin = (address: RegistryAddress | undefined, place: string): Login | undefined =>
  address?.login === undefined
    ? undefined
    : { text: address.login, advice: formatLoginAdvice(address.url, place) };

/** A number is a port of this machine. The error does not show the text, which may have a password. */
function parseAddress(text: string, name: string): RegistryAddress {
  const url = /^\d+$/.test(text) ? `http://localhost:${text}` : text;
  const address = isRegistryAddress(url) ? parseRegistryAddress(url) : undefined;
  if (address !== undefined) return address;
  throw new Failure(`${name} takes ${REGISTRY_ADDRESS_DESCRIPTION}`, EXIT_CODE.usageError);
}

function readLogin({ properties, sourceName }: ClientFile): Login | undefined {
  const findConfig = (baseName: string) =>
    [CONFIG_PREFIX + baseName, baseName]
      .map((name) => ({ name, value: properties.get(name) ?? '' }))
      .find(({ value }) => value !== '');

  const credentialsSource =
    findConfig(CREDENTIALS_SOURCE_CONFIG)?.value.toUpperCase() ?? 'USER_INFO';
  if (credentialsSource === 'URL') return undefined;
  if (credentialsSource !== 'USER_INFO') {
    throw createConfigFailure(
      CREDENTIALS_SOURCE_CONFIG,
      sourceName,
      `${credentialsSource} is not supported; write USER_INFO, and ${USER_INFO_CONFIG}=USER:PASSWORD`,
    );
  }

  const config = findConfig(USER_INFO_CONFIG);
  return config && { text: config.value, advice: `correct ${config.name} in ${sourceName}` };
}

function readTrustStore({ properties, sourceName }: ClientFile): string | undefined {
  const storeProperties = new Map(
    properties
      .entries()
      .filter(([name]) => name.startsWith(`${CONFIG_PREFIX}ssl.truststore.`))
      .map(([name, value]) => [name.slice(CONFIG_PREFIX.length), value]),
  );
  if (storeProperties.size === 0) return undefined;

  const place = `${sourceName}, after ${CONFIG_PREFIX}`;
  return loadClientTlsSettings(storeProperties, place).trusted?.join('');
}
