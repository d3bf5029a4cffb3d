/** Assembles the registry when its server receives the first request. */
import { SCHEMAS_TOPIC } from '../wire/topic-name.ts';
import type { HttpHandler } from '../world/http.ts';
import { SCHEMA_FORMATS } from './formats/formats.ts';
import { Registry, type RegistryOptions } from './registry.ts';
import { createRegistryHandler, type RegistryHttpOptions } from './registry-http.ts';

interface OpenRegistryOptions
  extends Omit<RegistryOptions, 'formats' | 'topic'>,
    Omit<RegistryHttpOptions, 'registry'> {
  readonly topic?: string | undefined;
}

export interface RunningRegistry {
  /** Handles the requests of clients. */
  readonly handle: HttpHandler;
  /** Handles requests from this process, which has all permissions. */
  readonly handleInProcessRequest: HttpHandler;
  /** Whether a registry of another vendor writes to the topic. */
  hasForeignWriter(): Promise<boolean>;
  /** Ends the thread for large schemas. */
  close(): void;
}

export function openRegistry({
  authenticator,
  log,
  topic = SCHEMAS_TOPIC,
  ...options
}: OpenRegistryOptions): RunningRegistry {
  const registry = new Registry({ ...options, topic, formats: SCHEMA_FORMATS });
  return {
    handle: createRegistryHandler({ registry, authenticator, log }),
    handleInProcessRequest: createRegistryHandler({ registry, log }),
    hasForeignWriter: () => registry.hasForeignWriter(),
    close: () => registry.close(),
  };
}
