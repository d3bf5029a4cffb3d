/**
 * The record of a data directory's last start. Settings are not stored with the data, so a flag that
 * is forgotten at a restart would open the topics to everybody, or delete old records.
 */
import { dirname, relative, resolve } from 'node:path';
import { readTextFile } from '../../basics/file-text.ts';
import { tryParseJsonObjectOrArray } from '../../basics/json.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import { getErrorMessage, tryOrUndefined } from '../../basics/thrown.ts';
import { LAST_START_FILE } from '../../broker/storage/directory-entries.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import type { DescribedSources } from '../options.ts';
import { type Entry, formatShownFlag, hasTrait, findOrigin, getFlagName } from './description.ts';
import { describeProtections, type Protection, PROTECTIONS } from './protections.ts';

/** A flag or setting on which a protection depends. */
interface ProtectionInput {
  readonly name: string;
  readonly value: string;
  /** The absolute path of the properties file, profile or project's file that has it. */
  readonly file?: string | undefined;
  /** The environment variable that has it. */
  readonly variable?: string | undefined;
}

/** The ports that were chosen for 0, by their purpose, such as `schema registry`. */
export type ChosenPorts = Readonly<Record<string, number | undefined>>;

/** The content of the file. Other releases of Blumfeld read it, too, so change no field. */
export interface StartRecord {
  /** The flags, without secrets. */
  readonly flags: readonly string[];
  /** The absolute paths of the properties file and the profile. */
  readonly files: readonly string[];
  /** The absolute path of `blumfeld.json`. */
  readonly projectFile?: string | undefined;
  /** The absolute path that the data directory had. Release 2.0 has not stored it. */
  readonly dataDir?: string;
  /** The level of each protection, by its key. */
  readonly levels: Readonly<Record<string, number>>;
  readonly inputs: readonly ProtectionInput[];
  /** Also those of earlier starts, which the file of another branch may need again. */
  readonly ports?: ChosenPorts | undefined;
}

type Warn = (message: string) => void;

const getRecordPath = (dataDir: string): string => `${dataDir}/${LAST_START_FILE}`;

/** Of the options of a program, the record has those that matter to the guard, as their flags. */
const isRecorded = ({ option, origin }: Entry): boolean =>
  origin.kind === 'option'
    ? hasTrait(option, 'protection') || option === 'settings'
    : origin.kind === 'flag' && !hasTrait(option, 'unrecorded');

export function describeStart(
  {
    description,
    sources: ownSources,
    imitation,
  }: Pick<DescribedSources, 'description' | 'sources' | 'imitation'>,
  propertiesFile?: string,
): StartRecord {
  const { values, entries, project } = description;
  const sources = [imitation?.getSettingsNotOverridden(ownSources) ?? [], ownSources].flat();
  const profileSettings = imitation?.getSettingsNotOverridden([]);

  // A profile that the project's file names comes and goes with an edit of that file.
  const files = [propertiesFile, imitation?.file];
  const namedFiles = findOrigin(description, 'like')?.kind === 'file' ? [propertiesFile] : files;
  const findFile = (origin: string): string | undefined => {
    if (namedFiles.includes(origin)) return resolve(origin);
    return origin === project?.file || files.includes(origin) ? project?.file : undefined;
  };

  const setUp = {
    values: new Map(sources.flatMap((source) => [...source.values])),
    hasUsers: values.users.length > 0,
    hasAutoTls: values.tls !== undefined,
  };

  // An overridden setting is recorded, too. Otherwise it would look new, and so intended, once the
  // flag that overrides it is forgotten.
  const settingInputs = [profileSettings ?? [], project?.describedSettings ?? [], sources]
    .flat()
    // `--host` only changes the addresses of other listeners, and nobody has given a default.
    .filter(({ origin }) => origin !== '--host' && origin !== 'default')
    .flatMap(({ origin, values: settings, written }) =>
      [...settings]
        .filter(([name]) => PROTECTIONS.some(({ isInput }) => isInput(name)))
        .map(([name, value]) =>
          findFile(origin) === undefined
            ? { name, value, variable: written?.get(name) }
            : { name, value, file: findFile(origin) },
        ),
    );
  const kindByOption = new Map(entries.map(({ option, origin }) => [option, origin.kind]));
  const flagInputs = [...kindByOption]
    .filter(([option]) => hasTrait(option, 'protection'))
    .map(([option, kind]) => ({
      name: `--${getFlagName(option)}`,
      value: '',
      file: kind === 'file' ? project?.file : undefined,
    }));

  return {
    flags: entries.filter(isRecorded).map(formatShownFlag),
    files: namedFiles.filter((file) => file !== undefined).map((file) => resolve(file)),
    projectFile: project?.file,
    levels: Object.fromEntries(PROTECTIONS.map((one) => [one.key, one.measure(setUp)])),
    inputs: [...flagInputs, ...settingInputs],
  };
}

const exists = (path: string): boolean =>
  tryOrUndefined(() => new NodeFiles().stat(path)) !== undefined;

/** Undefined if the record is missing or damaged. */
function readRecord(dataDir: string): StartRecord | undefined {
  const text = tryOrUndefined(() => readTextFile(new NodeFiles(), getRecordPath(dataDir)));
  if (text === undefined) return undefined;

  const record = tryParseJsonObjectOrArray(text) as StartRecord | undefined;

  const isValid = tryOrUndefined(
    () =>
      record !== undefined &&
      PROTECTIONS.every(({ key }) => key in record.levels) &&
      [record.flags, record.files, record.inputs.flatMap(({ name, value }) => [name, value])].every(
        (texts) => texts.every((item) => typeof item === 'string'),
      ),
  );
  return isValid ? record : undefined;
}

/** Gives each file of the last start the path that it has now, if it has moved with the data. */
function followMove(last: StartRecord, dataDir: string, start: StartRecord): StartRecord {
  // A record without the data's path shows a move only by its `blumfeld.json`.
  const hasProjectMoved = last.projectFile !== undefined && !exists(last.projectFile);
  const [formerFolder, folder] =
    last.dataDir === undefined && hasProjectMoved && start.projectFile !== undefined
      ? [dirname(last.projectFile), dirname(start.projectFile)]
      : [last.dataDir ?? dataDir, dataDir];

  const follow = (file: string): string => {
    const movedFile = resolve(folder, relative(formerFolder, file));
    const isStillGiven = [...start.files, start.projectFile].includes(file);
    return isStillGiven || !exists(movedFile) ? file : movedFile;
  };
  return {
    ...last,
    files: last.files.map(follow),
    projectFile: last.projectFile && follow(last.projectFile),
    inputs: last.inputs.map((input) => ({ ...input, file: input.file && follow(input.file) })),
  };
}

/**
 * Throws SettingsError if the start loses a protection because it leaves something out.
 * `formatWaiver` says how the user sets `KEY=VALUE`. Returns the record of the last start, if any.
 */
export function refuseLostProtections(
  dataDir: string,
  start: StartRecord,
  formatWaiver = (setting: string): string => `--override ${setting}`,
): StartRecord | undefined {
  if (!exists(getRecordPath(dataDir))) return undefined;

  const storedRecord = readRecord(dataDir);
  if (storedRecord === undefined) {
    throw new SettingsError(
      `the record of the last start is damaged or unreadable, so this start may lose a login or a longer retention of the data in ${dataDir}\nIf this start has all that the last one had, delete ${getRecordPath(dataDir)}`,
    );
  }

  const last = followMove(storedRecord, dataDir, start);
  // Without a project, a container's variables and flags stand in a file, so their changes are on purpose.
  const isOfContainer = ({ flags, projectFile }: StartRecord): boolean =>
    flags.includes('--in-container') && projectFile === undefined;
  if ([last, start].every(isOfContainer)) return last;

  const losses = PROTECTIONS.filter((protection) => isLostByOmission(protection, last, start));
  if (losses.length === 0) return last;

  const variables = last.inputs.flatMap(({ variable, value }) =>
    variable === undefined ? [] : [`${variable}=${formatShellCommand(value)}`],
  );
  const files = last.files.map((file) => formatShellCommand(file));
  if (last.projectFile !== undefined) files.push(formatShellCommand('--project', last.projectFile));
  const waivers = losses.flatMap(({ waiver }) => (waiver ? [formatWaiver(waiver)] : []));
  const remedy =
    waivers.length === losses.length
      ? `add ${waivers.join(' ')}`
      : `delete ${getRecordPath(dataDir)}`;

  throw new SettingsError(
    [
      `this start would lose ${describeProtections(losses)} of the data in ${dataDir}`,
      `Repeat what its last start had: ${[...variables, ...files, ...last.flags].join(' ')}`,
      `To give that up on purpose, ${remedy}`,
    ].join('\n'),
  );
}

function isLostByOmission(
  { key, isInput, waiver }: Protection,
  last: StartRecord,
  start: StartRecord,
): boolean {
  if (!((start.levels[key] ?? 0) < (last.levels[key] ?? 0))) return false;

  const lastInputs = last.inputs.filter(({ name }) => isInput(name));
  const inputs = start.inputs.filter(({ name }) => isInput(name));
  const isInSamePlace = (a: ProtectionInput, b: ProtectionInput): boolean =>
    a.name === b.name && a.file === b.file && a.variable === b.variable;

  // A setting that is gone from a file that is still given was removed on purpose.
  const isOmitted = (lastInput: ProtectionInput): boolean =>
    lastInput.file === undefined
      ? !inputs.some((input) => isInSamePlace(input, lastInput))
      : ![...start.files, start.projectFile].includes(lastInput.file);
  // The same line is not new because its file has another path.
  const isSameSetting = (a: ProtectionInput, b: ProtectionInput): boolean =>
    a.value === b.value &&
    isInSamePlace({ ...a, file: a.file && '' }, { ...b, file: b.file && '' });
  const isNewSetting = (input: ProtectionInput): boolean =>
    !input.name.startsWith('--') && !lastInputs.some((other) => isSameSetting(input, other));

  const isWaived = waiver !== undefined && inputs.some(isNewSetting);
  return lastInputs.some(isOmitted) && !isWaived;
}

/**
 * Stores the record, and names the flags that have changed. Call it once the start has succeeded,
 * since only the holder of the directory's lock may write there.
 */
export async function recordStart(dataDir: string, start: StartRecord, warn: Warn): Promise<void> {
  const last = readRecord(dataDir);
  const ports = { ...last?.ports, ...start.ports };
  const text = `${JSON.stringify({ ...start, dataDir, ports })}\n`;
  if (last !== undefined && `${JSON.stringify(last)}\n` === text) return;
  if (last !== undefined) reportChangedFlags(last.flags, start.flags, warn);
  if (last?.ports !== undefined) reportMovedPorts(last.ports, ports, warn);

  try {
    // Even a record without protections is synced, since a torn one would refuse the next start.
    await new NodeFiles().replaceFile(getRecordPath(dataDir), text);
  } catch (error) {
    // A broker has to start on a full disk, so that its users can delete topics.
    warn(`the next start cannot be compared with this one: ${getErrorMessage(error)}`);
  }
}

function reportChangedFlags(
  lastFlags: readonly string[],
  flags: readonly string[],
  warn: Warn,
): void {
  const changes = Object.entries({
    with: flags.filter((flag) => !lastFlags.includes(flag)),
    without: lastFlags.filter((flag) => !flags.includes(flag)),
  })
    .filter(([, changedFlags]) => changedFlags.length > 0)
    .map(([word, changedFlags]) => `${word} ${changedFlags.join(' ')}`);

  if (changes.length > 0) warn(`unlike the last start, this one is ${changes.join(', and ')}`);
}

function reportMovedPorts(lastPorts: ChosenPorts, ports: ChosenPorts, warn: Warn): void {
  for (const [purpose, lastPort] of Object.entries(lastPorts)) {
    if (ports[purpose] === lastPort) continue;
    warn(`port ${lastPort} (${purpose}) is no longer free, so this start has ${ports[purpose]}`);
  }
}

/**
 * Guards a start of the library. It leaves no record in a directory without protections, so that a
 * plain test writes nothing more.
 */
export async function startGuarded<T>(
  dataDir: string,
  options: DescribedSources,
  start: () => Promise<T>,
): Promise<T> {
  const record = describeStart(options);
  refuseLostProtections(
    dataDir,
    record,
    (setting) => `settings['${setting.replace('=', "'] = '")}'`,
  );
  const started = await start();

  const plainSetUp = { values: new Map(), hasUsers: false, hasAutoTls: false };
  const isProtected = PROTECTIONS.some(
    ({ key, measure }) => (record.levels[key] ?? 0) > measure(plainSetUp),
  );
  if (isProtected || exists(getRecordPath(dataDir))) {
    await recordStart(dataDir, record, () => undefined);
  }
  return started;
}
