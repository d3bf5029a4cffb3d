/** Reads changed key stores before the configs are stored, not at the next connection. Loaded only with TLS listeners. */
import type { RequestContext, Handler, HandlerTable } from '../../api/context.ts';
import { configsOfListener } from '../../config/listener-configs.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { SettingsError } from '../../config/settings-error.ts';
import type { ListenerTls } from '../../security/tls.ts';
import { ConfigOperation, ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { ApiTypes } from '../../wire/generated/apis.ts';
import { TlsConfigError } from '../../security/tls-configs.ts';

type Reply = Awaited<ReturnType<Handler<'alterConfigs'>>>;
type Change = ApiTypes['alterConfigs']['request']['resources'][number]['configs'][number];

type IncrementalChange = ApiTypes['incrementalAlterConfigs']['request']['resources'][number]['configs'][number];

interface Resource {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly configs: readonly Change[];
}

interface Request<R extends Resource> {
  readonly resources: R[];
  readonly validateOnly: boolean;
}

type Alter<R extends Resource> = (request: Request<R>, context: RequestContext) => Reply | Promise<Reply>;

interface Checked {
  readonly listeners: ReadonlyMap<string, ListenerTls>;
  /** The settings at startup. */
  readonly settings: Pick<BrokerConfigs, 'explicit'>;
  /** The effective configs, including dynamic changes. */
  readonly configs: Pick<BrokerConfigs, 'explicit'>;
}

/** Returns Kafka's error message for an invalid change of a broker's key stores. Called only if the change is valid otherwise. */
export interface StoreCheck {
  incremental(changes: readonly IncrementalChange[]): string | undefined;
  /** Checks AlterConfigs, which replaces all dynamic configs. */
  whole(configs: readonly Change[]): string | undefined;
}

export function storeCheck(checked: Checked): StoreCheck {
  const { settings, configs: inForce } = checked;
  return {
    incremental: (changes) => {
      const next = new Map(inForce.explicit());
      for (const { name, configOperation, value } of changes) {
        const set = configOperation === ConfigOperation.DELETE ? settings.explicit().get(name) : value;
        if (set === undefined || set === null) next.delete(name);
        else next.set(name, set);
      }
      return problemOf(changes, next, checked);
    },
    whole: (configs) => {
      const given = configs.flatMap(({ name, value }) => (value === null ? [] : [[name, value] as const]));
      return problemOf(configs, new Map([...settings.explicit(), ...given]), checked);
    },
  };
}

/** Adds the check to the handlers of AlterConfigs and IncrementalAlterConfigs. */
export function checkingStores(handlers: HandlerTable, nodeId: number, check: StoreCheck): HandlerTable {
  const { incrementalAlterConfigs, alterConfigs } = handlers;
  return {
    ...handlers,
    incrementalAlterConfigs:
      incrementalAlterConfigs && checking(incrementalAlterConfigs, nodeId, ({ configs }) => check.incremental(configs)),
    alterConfigs: alterConfigs && checking(alterConfigs, nodeId, ({ configs }) => check.whole(configs)),
  };
}

function checking<R extends Resource>(alter: Alter<R>, nodeId: number, problemIn: (resource: R) => string | undefined): Alter<R> {
  const isOwn = ({ resourceType, resourceName }: R): boolean =>
    resourceType === ConfigResourceType.BROKER && resourceName === String(nodeId);
  return async (request, context) => {
    const [own, again] = request.resources.filter(isOwn);
    // If one request names a resource twice, the handler refuses it.
    const problem = own === undefined || again !== undefined ? undefined : problemIn(own);
    if (own === undefined || problem === undefined) return alter(request, context);
    const others = await alter({ ...request, resources: request.resources.filter((one) => one !== own) }, context);
    // All other errors take precedence over errors of key stores.
    const alone = await alter({ ...request, resources: [own], validateOnly: true }, context);
    if (typeof others === 'symbol' || typeof alone === 'symbol') return others;
    const [valid] = alone.responses;
    const { resourceType, resourceName } = own;
    const refused = { errorCode: ErrorCode.INVALID_REQUEST, errorMessage: problem, resourceType, resourceName };
    const responses = [...others.responses];
    responses.splice(request.resources.indexOf(own), 0, valid?.errorCode === ErrorCode.NONE ? refused : (valid ?? refused));
    return { ...others, responses };
  };
}

function problemOf(changes: readonly Change[], all: ReadonlyMap<string, string>, o: Checked): string | undefined {
  for (const [listenerName, tls] of o.listeners) {
    const prefix = `listener.name.${listenerName.toLowerCase()}.ssl.`;
    const isChanged = ([name, value]: readonly [string, string]): boolean => name.startsWith(prefix) && all.get(name) !== value;
    if (!changes.some(({ name }) => name.startsWith(prefix)) && ![...o.configs.explicit()].some(isChanged)) continue;
    const next = { explicit: () => all };
    try {
      const problem = tls.problemOf(next);
      if (problem !== undefined) return refusal(`org.apache.kafka.common.config.ConfigException: ${problem}`);
    } catch (error) {
      if (!(error instanceof SettingsError)) throw error;
      const ofListener = configsOfListener(next, listenerName);
      const store = (['keystore', 'truststore'] as const).find(
        (one) => error instanceof TlsConfigError && error.setting === ofListener.nameOf(`ssl.${one}.location`),
      );
      const what =
        store === undefined
          ? error.message
          : `Failed to load SSL keystore ${ofListener.optional(`ssl.${store}.location`)} of type ${ofListener.string(`ssl.${store}.type`)}`;
      return refusal(`org.apache.kafka.common.KafkaException: ${what}`);
    }
  }
  return undefined;
}

const refusal = (reason: string): string =>
  `Invalid value org.apache.kafka.common.config.ConfigException: Validation of dynamic config update of SSLFactory failed: ${reason} for configuration Invalid dynamic configuration`;
