/**
 * Validates changed key stores and trust stores before their configs are stored, so that an error
 * goes to the admin client and not to the next connection. Loaded only with TLS listeners.
 */
import type { RequestContext, Handler, HandlerTable } from '../../api/context.ts';
import { createListenerConfigReader } from '../../config/listener-configs.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { SettingsError } from '../../config/settings-error.ts';
import type { ListenerTls } from '../../security/tls.ts';
import { ConfigOperation, ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { ApiTypes } from '../../wire/generated/apis.ts';
import { isReconfigurable, TlsConfigError } from '../../security/tls-configs.ts';

type AlterConfigsResult = Awaited<ReturnType<Handler<'alterConfigs'>>>;
type ConfigChange = ApiTypes['alterConfigs']['request']['resources'][number]['configs'][number];

type IncrementalChange =
  ApiTypes['incrementalAlterConfigs']['request']['resources'][number]['configs'][number];

interface ConfigResource {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly configs: readonly ConfigChange[];
}

interface AlterRequest<R extends ConfigResource> {
  readonly resources: R[];
  readonly validateOnly: boolean;
}

type AlterConfigsHandler<R extends ConfigResource> = (
  request: AlterRequest<R>,
  context: RequestContext,
) => AlterConfigsResult | Promise<AlterConfigsResult>;

interface KeyStoreValidationContext {
  readonly listeners: ReadonlyMap<string, ListenerTls>;
  /** The settings at startup. `explicit()` has those that were set, without Kafka's defaults. */
  readonly settings: Pick<BrokerConfigs, 'explicit'>;
  /** The effective configs, including dynamic changes. */
  readonly configs: Pick<BrokerConfigs, 'explicit'>;
}

/**
 * Returns Kafka's error message for an invalid change of a broker's key stores. Called only if the
 * change is valid otherwise.
 */
export interface KeyStoreValidator {
  validateIncremental(changes: readonly IncrementalChange[]): string | undefined;
  /** Checks AlterConfigs, which replaces all dynamic configs. */
  validateReplacement(configs: readonly ConfigChange[]): string | undefined;
}

export function createKeyStoreValidator(context: KeyStoreValidationContext): KeyStoreValidator {
  const { settings, configs: effectiveConfigs } = context;
  return {
    validateIncremental: (changes) => {
      const nextConfigs = new Map(effectiveConfigs.explicit());
      for (const { name, configOperation, value } of changes) {
        const newValue =
          configOperation === ConfigOperation.DELETE ? settings.explicit().get(name) : value;
        if (newValue === undefined || newValue === null) nextConfigs.delete(name);
        else nextConfigs.set(name, newValue);
      }

      return findKeyStoreProblem(nextConfigs, context);
    },

    validateReplacement: (configs) => {
      const requestedEntries = configs.flatMap(({ name, value }) =>
        value === null ? [] : [[name, value] as const],
      );
      return findKeyStoreProblem(new Map([...settings.explicit(), ...requestedEntries]), context);
    },
  };
}

/**
 * Wraps the handlers of AlterConfigs and IncrementalAlterConfigs, so that they refuse a change of
 * this broker's configs if `validator` finds a problem.
 */
export function withKeyStoreValidation(
  handlers: HandlerTable,
  nodeId: number,
  validator: KeyStoreValidator,
): HandlerTable {
  const { incrementalAlterConfigs, alterConfigs } = handlers;
  return {
    ...handlers,
    incrementalAlterConfigs:
      incrementalAlterConfigs &&
      wrapAlterHandler(incrementalAlterConfigs, nodeId, ({ configs }) =>
        validator.validateIncremental(configs),
      ),
    alterConfigs:
      alterConfigs &&
      wrapAlterHandler(alterConfigs, nodeId, ({ configs }) =>
        validator.validateReplacement(configs),
      ),
  };
}

function wrapAlterHandler<R extends ConfigResource>(
  alter: AlterConfigsHandler<R>,
  nodeId: number,
  findProblem: (resource: R) => string | undefined,
): AlterConfigsHandler<R> {
  const isThisBroker = ({ resourceType, resourceName }: R): boolean =>
    resourceType === ConfigResourceType.BROKER && resourceName === String(nodeId);

  return async (request, context) => {
    const [brokerResource, duplicateResource] = request.resources.filter(isThisBroker);
    // A request that names this broker twice goes to the handler unchecked, which refuses it.
    if (brokerResource === undefined || duplicateResource !== undefined) {
      return alter(request, context);
    }

    const problem = findProblem(brokerResource);
    if (problem === undefined) return alter(request, context);

    const otherResourcesResponse = await alter(
      {
        ...request,
        resources: request.resources.filter((resource) => resource !== brokerResource),
      },
      context,
    );

    // Let the handler validate the resource too, because all its errors take precedence over those
    // of key stores.
    const validationResponse = await alter(
      { ...request, resources: [brokerResource], validateOnly: true },
      context,
    );
    if (typeof otherResourcesResponse === 'symbol' || typeof validationResponse === 'symbol') {
      return otherResourcesResponse;
    }

    const [validationResult] = validationResponse.responses;
    const { resourceType, resourceName } = brokerResource;
    const errorResult = {
      errorCode: ErrorCode.INVALID_REQUEST,
      errorMessage: problem,
      resourceType,
      resourceName,
    };

    const hasOtherError =
      validationResult !== undefined && validationResult.errorCode !== ErrorCode.NONE;
    const brokerResult = hasOtherError ? validationResult : errorResult;
    const responses = [...otherResourcesResponse.responses];
    responses.splice(request.resources.indexOf(brokerResource), 0, brokerResult);
    return { ...otherResourcesResponse, responses };
  };
}

function findKeyStoreProblem(
  proposedConfigs: ReadonlyMap<string, string>,
  context: KeyStoreValidationContext,
): string | undefined {
  const currentConfigs = context.configs.explicit();
  // As in Apache Kafka, a file is not validated here if its configs keep their values.
  const changedNames = [...currentConfigs.keys(), ...proposedConfigs.keys()].filter(
    (name) => isReconfigurable(name) && currentConfigs.get(name) !== proposedConfigs.get(name),
  );

  for (const [listenerName, tls] of context.listeners) {
    const prefix = `listener.name.${listenerName.toLowerCase()}.ssl.`;
    if (!changedNames.some((name) => name.startsWith(prefix))) continue;

    const nextConfigs = { explicit: () => proposedConfigs };
    try {
      const problem = tls.findConfigProblem(nextConfigs);
      if (problem !== undefined) return formatValidationError(problem);
    } catch (error) {
      if (!(error instanceof SettingsError)) throw error;

      const message = describeKeyStoreError(error, nextConfigs, listenerName);
      return formatValidationError(`org.apache.kafka.common.KafkaException: ${message}`);
    }
  }

  return undefined;
}

function describeKeyStoreError(
  error: SettingsError,
  configs: Pick<BrokerConfigs, 'explicit'>,
  listenerName: string,
): string {
  const listenerConfigs = createListenerConfigReader(configs, listenerName);
  const store = (['keystore', 'truststore'] as const).find(
    (storeKind) =>
      error instanceof TlsConfigError &&
      error.setting === listenerConfigs.resolveName(`ssl.${storeKind}.location`),
  );
  if (store === undefined) return error.message;

  const location = listenerConfigs.optional(`ssl.${store}.location`);
  const type = listenerConfigs.string(`ssl.${store}.type`);
  return `Failed to load SSL keystore ${location} of type ${type}`;
}

const formatValidationError = (reason: string): string =>
  `Invalid value org.apache.kafka.common.config.ConfigException: Validation of dynamic config update of SSLFactory failed: ${reason} for configuration Invalid dynamic configuration`;
