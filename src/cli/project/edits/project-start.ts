/** Starts the broker or cluster of a project together with its edits, or only tries them. */
import { getErrorMessage } from '../../../basics/thrown.ts';
import type { ControlConfig } from '../../../library/laboratory/control-config.ts';
import type { OwnRegistryConfig } from '../../../library/registry/own-registry-config.ts';
import type { SchemaRegistrar } from '../../../library/registry/start-schemas.ts';
import { warn } from '../../framework/warn.ts';
import type { Declared } from './declared.ts';
import { onEditRequests } from './edit-request.ts';
import { type EditedKafka, ProjectEditor } from './editor.ts';

export interface RunningKafka extends EditedKafka {
  stop(): Promise<void>;
}

/** What differs between a broker and a cluster. */
export interface ProjectKafka {
  readonly declared: Declared;
  /** Undefined for temporary data. */
  readonly dataDir: string | undefined;
  /** The ports that the description fixes, by their purposes. */
  readonly ports: ReadonlyMap<number, string>;
  /** Throws if the data directory does not suit the description. */
  checkDataDir(): void;
  /** Starts with temporary data, on free ports. */
  startTrial(registrar: SchemaRegistrar): Promise<RunningKafka>;
  /** Starts with the project's data, and with these further settings. */
  startWith(
    registrar: SchemaRegistrar,
    settings: ReadonlyMap<string, string>,
  ): Promise<RunningKafka>;
}

const NEVER_MS = String(2 ** 31 - 1);
const SETTINGS_WITHOUT_REMOVAL = new Map([
  ['log.initial.task.delay.ms', NEVER_MS],
  ['log.retention.check.interval.ms', NEVER_MS],
  ['log.cleaner.enable', 'false'],
]);

export const listHttpPorts = ({
  schemaRegistry,
  control,
}: {
  readonly schemaRegistry?: OwnRegistryConfig | undefined;
  readonly control?: ControlConfig | undefined;
}): [number, string][] => [
  [schemaRegistry?.isOptional ? 0 : (schemaRegistry?.port ?? 0), 'of the schema registry'],
  [control?.port ?? 0, 'of the control interface'],
];

/** Rejects unless a fresh Kafka starts from the description. */
export async function tryDescription(kafka: ProjectKafka): Promise<void> {
  const trial = await kafka.startTrial(
    new ProjectEditor(kafka.declared, undefined).registerSchemas,
  );
  await trial.stop();
}

export interface PreparedStart {
  /** Takes the place of the broker's own registration of schemas. */
  readonly registrar: SchemaRegistrar;
  /** Call it before the ready line. From then on, the process applies later edits on request. */
  finish(target: EditedKafka): Promise<void>;
}

export async function prepareStart(kafka: ProjectKafka): Promise<PreparedStart> {
  const editor = new ProjectEditor(kafka.declared, kafka.dataDir);

  // Retention and compaction begin with the broker. So a broker without them goes first, and gives
  // the former values to the topics that would lose records.
  if (editor.editsInheritedConfigs) {
    const running = await kafka.startWith(editor.registerSchemas, SETTINGS_WITHOUT_REMOVAL);
    try {
      await editor.finish(running);
    } finally {
      await running.stop();
    }
  }

  return {
    registrar: editor.registerSchemas,
    async finish(target) {
      // The broker has to run, because its user needs it to remove the cause.
      await editor.finish(target).catch((error: unknown) => warn(getErrorMessage(error)));
      if (kafka.dataDir === undefined) return;
      onEditRequests(kafka.dataDir, (declared, report) => editor.apply(target, declared, report));
    },
  };
}
