/** Processes schemas in a worker thread. */
import type { Port } from '../../world/threads.ts';
import { serveWorkerRequests } from '../../world/work-thread.ts';
import type { SchemaOutcome, SchemaWork, SchemaWorker } from './schema-work.ts';

/** The kind of messages to a worker thread that contain schemas. */
export const SCHEMA_WORK_MESSAGE_KIND = 'schemaWork';

/**
 * Loads the schema formats when the first request arrives. An error is returned instead of ending
 * the thread, because other clients may be waiting for their schemas.
 */
export function serveSchemaWork(port: Port): void {
  let workerPromise: Promise<SchemaWorker> | undefined;
  serveWorkerRequests(
    port,
    SCHEMA_WORK_MESSAGE_KIND,
    async (work: SchemaWork): Promise<SchemaOutcome> => {
      workerPromise ??= loadWorker();
      const loadedWorker = await workerPromise;

      try {
        return loadedWorker.run(work);
      } catch (failure) {
        return { failure };
      }
    },
  );
}

async function loadWorker(): Promise<SchemaWorker> {
  const [{ SCHEMA_FORMATS }, workModule] = await Promise.all([
    import('../formats/formats.ts'),
    import('./schema-work.ts'),
  ]);
  return new workModule.SchemaWorker(SCHEMA_FORMATS);
}
