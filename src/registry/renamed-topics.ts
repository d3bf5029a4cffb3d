/**
 * Under `blumfeld check --test-name`, a test uses a topic of production under another name. Its
 * subject begins as a copy of the production topic's subject. With an alias instead of a copy, one
 * test could change or delete the schemas of the next.
 */
import { createNameLookup, type NameMapping } from '../basics/name-mapping.ts';
import type { SchemaVersion } from './entities.ts';
import type { Registry } from './registry.ts';
import { buildSchemaRecord } from './schemas/registration.ts';
import { changeConfig } from './schemas/setting-changes.ts';
import { serializeCopiedSubjectKey } from './state/record-key.ts';
import type { RegistryState } from './state/registry-state.ts';
import type { NewRecord } from './topic/schemas-topic.ts';

const TOPIC_SUBJECT_PATTERN = /^(.+)(-key|-value)$/;

/**
 * Returns a function that copies a subject if needed, and resolves when the subject is ready for a
 * request.
 */
export function createSubjectCopier(
  registry: Registry,
  testNames: readonly NameMapping[],
): (subject: string) => Promise<void> {
  const findProductionName = createNameLookup(testNames);
  // Copies run one after another, so that a second request does not see a half-copied subject.
  let lastCopy = Promise.resolve();

  return async (subject) => {
    const [, topic, suffix] = TOPIC_SUBJECT_PATTERN.exec(subject) ?? [];
    const productionTopic = topic && findProductionName(topic)?.name;
    if (!productionTopic) return;

    const copy = lastCopy.then(() => copySubject(registry, `${productionTopic}${suffix}`, subject));
    lastCopy = copy.catch(() => undefined);
    await copy;
  };
}

/**
 * Copies the missing versions of `source` to `subject`. Each is written separately, because all
 * together may exceed the size limit of a batch.
 */
async function copySubject(registry: Registry, source: string, subject: string): Promise<void> {
  const changeCount = listMissingVersions(await registry.readState(), source, subject).length;

  for (let index = 0; index < changeCount; index++) {
    await registry.applyChange((state) => ({
      records: buildNextRecords(state, source, subject),
      result: undefined,
    }));
  }
}

/**
 * The versions of `source` that are still to be copied. Returns none once a copy has been
 * completed, because a test may have deleted versions on purpose.
 */
function listMissingVersions(
  state: RegistryState,
  source: string,
  subject: string,
): readonly SchemaVersion[] {
  if (state.hasCopiedSubject(subject)) return [];

  const hasOwnVersion = state
    .getVersions(subject)
    .some(({ version, id }) => state.getVersion(source, version)?.id !== id);
  if (hasOwnVersion) return [];

  return state.getVersions(source).filter(({ version }) => !state.getVersion(subject, version));
}

function buildNextRecords(state: RegistryState, source: string, subject: string): NewRecord[] {
  const [version, laterVersion] = listMissingVersions(state, source, subject);
  if (version === undefined) return [];

  const endRecord = {
    key: serializeCopiedSubjectKey(subject),
    value: JSON.stringify({ copiedSubject: subject }),
  };
  return [
    ...buildConfigRecords(state, source, subject),
    buildSchemaRecord({ ...version, subject }),
    ...(laterVersion === undefined ? [endRecord] : []),
  ];
}

function buildConfigRecords(
  state: RegistryState,
  source: string,
  subject: string,
): readonly NewRecord[] {
  const compatibility = state.getConfig(source)?.compatibilityLevel;
  if (compatibility === undefined || state.getConfig(subject) !== undefined) return [];
  return changeConfig(state, subject, { compatibility }).records;
}
