/** Assembles the registry when its server receives the first request. */
import type { NameMapping } from '../basics/name-mapping.ts';
import { SCHEMAS_TOPIC } from '../wire/topic-name.ts';
import type { HttpHandler } from '../world/http.ts';
import { SCHEMA_FORMATS } from './formats/formats.ts';
import { Registry, type RegistryOptions } from './registry.ts';
import { createRegistryHandler, type RegistryHttpOptions } from './registry-http.ts';
import { createSubjectCopier } from './renamed-topics.ts';

interface OpenRegistryOptions
  extends Omit<RegistryOptions, 'formats' | 'topic'>,
    Omit<RegistryHttpOptions, 'registry' | 'prepareSubject'> {
  readonly topic?: string | undefined;
  /**
   * The patterns of `blumfeld check --test-name`, which map the topic names in tests to those in
   * production. The subjects of such a test topic begin as copies of the production topic's
   * subjects.
   */
  readonly testNames?: readonly NameMapping[] | undefined;
}

export interface RunningRegistry {
  /** Handles the requests of clients. */
  readonly handle: HttpHandler;
  /** Handles requests from this process, which has all permissions. */
  readonly handleInProcessRequest: HttpHandler;
  /** Whether a registry of another vendor writes to the topic. */
  hasForeignWriter(): Promise<boolean>;
  /** Stops the worker thread that processes large schemas. */
  close(): void;
}

export function openRegistry({
  authenticator,
  log,
  topic = SCHEMAS_TOPIC,
  testNames = [],
  ...options
}: OpenRegistryOptions): RunningRegistry {
  const registry = new Registry({ ...options, topic, formats: SCHEMA_FORMATS });
  const prepareSubject =
    testNames.length > 0 ? createSubjectCopier(registry, testNames) : undefined;

  return {
    handle: createRegistryHandler({ registry, authenticator, prepareSubject, log }),
    handleInProcessRequest: createRegistryHandler({ registry, prepareSubject, log }),
    hasForeignWriter: () => registry.hasForeignWriter(),
    close: () => registry.close(),
  };
}
