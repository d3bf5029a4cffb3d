/** Registrations of brokers and controllers, as stored in the metadata log. */
import type { RegisterBrokerRecord } from '../../wire/generated/records/register-broker-record.ts';
import type { RegisterControllerRecord } from '../../wire/generated/records/register-controller-record.ts';

export interface ListenerEndpoint {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** Kafka's id of the security protocol: 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL. */
  readonly securityProtocol: number;
}

export interface FeatureRange {
  readonly min: number;
  readonly max: number;
}

export interface BrokerImage {
  readonly id: number;
  readonly epoch: number;
  /** Distinguishes two processes with the same broker id. */
  readonly incarnationId: string;
  readonly endpoints: readonly ListenerEndpoint[];
  readonly features: ReadonlyMap<string, FeatureRange>;
  readonly rack: string | null;
  /** A fenced broker cannot lead partitions, and clients do not see it. */
  readonly fenced: boolean;
  readonly inControlledShutdown: boolean;
  readonly logDirs: readonly string[];
  /** Log directories that get no new partitions (KIP-1066). Null in a record means no change. */
  readonly cordonedLogDirs: readonly string[] | null;
}

export interface ControllerImage {
  readonly id: number;
  readonly incarnationId: string;
  readonly endpoints: readonly ListenerEndpoint[];
  readonly features: ReadonlyMap<string, FeatureRange>;
}

export function toBrokerImage(record: RegisterBrokerRecord): BrokerImage {
  return {
    id: record.brokerId,
    epoch: Number(record.brokerEpoch),
    incarnationId: record.incarnationId,
    endpoints: toListenerEndpoints(record.endPoints),
    features: toFeatureRangeMap(record.features),
    rack: record.rack,
    fenced: record.fenced,
    inControlledShutdown: record.inControlledShutdown,
    logDirs: record.logDirs,
    cordonedLogDirs: record.cordonedLogDirs,
  };
}

export function toControllerImage(record: RegisterControllerRecord): ControllerImage {
  return {
    id: record.controllerId,
    incarnationId: record.incarnationId,
    endpoints: toListenerEndpoints(record.endPoints),
    features: toFeatureRangeMap(record.features),
  };
}

/** Whether the broker can be a leader and get new partitions. */
export function isBrokerActive(broker: BrokerImage | undefined): boolean {
  return broker !== undefined && !broker.fenced && !broker.inControlledShutdown;
}

function toListenerEndpoints(endpoints: RegisterBrokerRecord['endPoints']): ListenerEndpoint[] {
  return endpoints.map(({ name, host, port, securityProtocol }) => ({
    name,
    host,
    port,
    securityProtocol,
  }));
}

export function toFeatureRangeMap(
  features: RegisterBrokerRecord['features'],
): ReadonlyMap<string, FeatureRange> {
  return new Map(
    features.map((feature) => [
      feature.name,
      { min: feature.minSupportedVersion, max: feature.maxSupportedVersion },
    ]),
  );
}

export const toFeatureRangeList = (features: ReadonlyMap<string, FeatureRange>) =>
  [...features].map(([name, { min, max }]) => ({
    name,
    minSupportedVersion: min,
    maxSupportedVersion: max,
  }));
