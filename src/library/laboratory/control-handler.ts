/** Creates the HTTP handler of the control interface, when its first connection arrives. */
import type { ControlledBroker } from '../../control/controlled-broker.ts';
import type { SharedControlOptions, ControlledCluster } from '../../control/control.ts';
import type { AccessPolicy } from '../../control/guard.ts';
import type { SchemaRegistry } from '../../registry/client/schema-registry.ts';
import type { Logger } from '../../server/logger.ts';
import type { HttpHandler } from '../../world/http.ts';
import type { Random } from '../../world/random.ts';
import { hasRegistryLogin } from '../http-access.ts';
import type { ControlConfig } from './control-config.ts';

export interface AccessSettings extends Pick<AccessPolicy, 'isSecured'> {
  /** The host names from the broker's settings that requests may have in their Host header. */
  readonly names: readonly string[];
}

interface ControlTargetBase {
  readonly random: Random;
  readonly log: Logger;
  getAccessSettings(): AccessSettings | Promise<AccessSettings>;
}

/** The brokers that the interface controls. The functions are called with the first request. */
export interface BrokerControlTarget extends ControlTargetBase {
  readonly isCluster: boolean;
  getControlledBrokers(): Promise<readonly ControlledBroker[]>;
  readonly cluster?: ControlledCluster | undefined;
  /**
   * Returns a client for the brokers' own schema registry, which the console uses unless another
   * one is configured.
   */
  readonly getEmbeddedRegistryClient?: () => Promise<SchemaRegistry | undefined>;
}

/**
 * The target of a control interface for external Kafka clusters. The handler is created with the
 * first request.
 */
export interface ExternalControlTarget extends ControlTargetBase {
  createHandler(commonOptions: SharedControlOptions): Promise<HttpHandler>;
}

export async function createControlRequestHandler(
  { names: configuredHostNames = [], schemaRegistry }: ControlConfig,
  token: string,
  ca: string | undefined,
  target: BrokerControlTarget | ExternalControlTarget,
): Promise<HttpHandler> {
  const [{ createControlHandler }, { readPackageVersion }, { createConsoleFileReader }] =
    await Promise.all([
      import('../../control/control.ts'),
      import('../version.ts'),
      import('./console-files.ts'),
    ]);

  const { isSecured, names: advertisedHostNames } = await target.getAccessSettings();
  const commonOptions: SharedControlOptions = {
    access: {
      token,
      isSecured: hasRegistryLogin({ schemaRegistry }) || isSecured,
      allowedHostNames: [...configuredHostNames, ...advertisedHostNames].map((name) =>
        name.toLowerCase(),
      ),
    },
    version: readPackageVersion(),
    readPageFile: createConsoleFileReader(),
    log: target.log,
  };
  if ('createHandler' in target) return target.createHandler(commonOptions);

  const registry =
    schemaRegistry === undefined
      ? await target.getEmbeddedRegistryClient?.()
      : await createRegistryClient(schemaRegistry, ca);
  const { isCluster, cluster } = target;
  return createControlHandler({
    ...commonOptions,
    brokers: await target.getControlledBrokers(),
    isCluster,
    cluster,
    registry,
  });
}

/**
 * Creates a client for the schema registry at `url`. `ca` is the certificate that it trusts, as PEM
 * text.
 */
export async function createRegistryClient(
  url: string,
  ca: string | undefined,
): Promise<SchemaRegistry> {
  const [
    { SchemaRegistry: SchemaRegistryClass },
    { createHttpClient },
    { NodeClock },
    { NodeRandom },
  ] = await Promise.all([
    import('../../registry/client/schema-registry.ts'),
    import('../../world/node/node-http-caller.ts'),
    import('../../world/node/node-clock.ts'),
    import('../../world/node/node-random.ts'),
  ]);

  return new SchemaRegistryClass(url, createHttpClient(ca), {
    retries: { clock: new NodeClock(), random: new NodeRandom() },
  });
}
