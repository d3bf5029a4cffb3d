/** Chooses a format with a schema's file, or one within another, and tries it on the newest records. */
import type { JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { DataFormat, WrapperName } from '../../registry/records/plain/data-format.ts';
import type { RecordPart } from '../../registry/records/schema-id.ts';
import { count, counted } from '../formatting.ts';
import { ChangeForm } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { Field, LongTextField, SelectField } from '../parts/fields.tsx';
import { line } from '../plain.ts';
import { decodedContent } from '../schemas/decoded.ts';
import { draftOf } from '../schemas/decoding.ts';
import { chooseFormat } from './chosen-formats.ts';
import { FORMAT_TITLES, WRAPPER_TITLES } from './format-titles.ts';
import { samplesOf } from './guess.ts';
import type { Encoded } from './message.ts';
import { filesOf, isProtobuf, joined, messagesOf, readFiles, referencesOf, type SchemaFile } from './schema-files.ts';

interface FormatDialogProps {
  readonly topic: string;
  readonly part: RecordPart;
  readonly before: DataFormat | undefined;
  onClose(): void;
}

const NAMES = { protobuf: 'Protobuf', avro: 'Avro', ...FORMAT_TITLES };
const ENDINGS: Readonly<Record<string, string | undefined>> = { protobuf: '.proto', avro: '.avsc' };
const SHOWN_LETTERS = 300;

interface Trial {
  /** Undefined if the format cannot be used. */
  readonly format?: DataFormat;
  readonly messages?: readonly string[];
  readonly verdict: string;
  readonly isBad: boolean;
}

export function FormatDialog({ topic, part, before, onClose }: FormatDialogProps): JSX.Element {
  const [name, setName] = useState(before?.name ?? 'protobuf');
  const [wrappers, setWrappers] = useState(before?.wrappers ?? []);
  const [files, setFiles] = useState(() => filesOf(before));
  const [message, setMessage] = useState(before?.message);
  const [trial, setTrial] = useState<Trial & { readonly of?: object }>();
  const samples = useSamples(topic, part);
  const ending = ENDINGS[name];
  const [main, ...others] = files;
  // A pasted schema keeps the name in the link, so that the link works in this browser from now on.
  const file = [main?.name, before?.file].find((one) => ending && one?.toLowerCase().endsWith(ending)) ?? `${part}${ending}`;
  const wanted = useMemo<DataFormat>(
    () => (ending === undefined ? { wrappers, name } : { wrappers, name, file, message, schema: main?.schema ?? '' }),
    [name, wrappers, files, message],
  );
  useEffect(() => {
    let isGone = false;
    void tried(wanted, others, samples, part).then((result) => isGone || setTrial({ ...result, of: wanted }));
    return () => {
      isGone = true;
    };
  }, [wanted, samples]);

  const open = async (chosen: readonly File[]): Promise<void> => {
    try {
      const added = await readFiles(chosen);
      setFiles(await joined(files, added, added.find((one) => one.name === before?.file)?.name));
      setName(isProtobuf(added[0]) ? 'protobuf' : 'avro');
    } catch (error) {
      setTrial({ verdict: getErrorMessage(error), isBad: true });
    }
  };
  const format = trial?.of === wanted ? trial.format : undefined;
  const messages = trial?.messages ?? [];
  const shownMessage = messages.find((one) => one === message) ?? trial?.format?.message ?? '';
  return (
    <Dialog title={`Format of the ${part}s of ${topic}`} class="wide" onClose={onClose}>
      <ChangeForm
        label="Use this format"
        isLocal
        isDisabled={format === undefined}
        change={async () => chooseFormat(topic, part, format)}
        onClose={onClose}
      >
        <div class="fields">
          <SelectField<DataFormat['name']> label="Format" value={name} options={NAMES} onChange={setName} />
          <SelectField<WrapperName | ''>
            label="Inside"
            value={wrappers[0] ?? ''}
            options={{ '': 'nothing', ...WRAPPER_TITLES }}
            onChange={(wrapper) => setWrappers(wrapper === '' ? [] : [wrapper])}
          />
        </div>
        {messages.length > 1 && (
          <SelectField
            label="Message"
            hint={line(shownMessage)}
            value={shownMessage}
            options={messages.map((one) => [one, messageTitle(one)] as const)}
            onChange={setMessage}
          />
        )}
        {ending !== undefined && (
          <>
            <Field
              label="Files"
              hint="The schema and the files that it imports, at once or one after another. They stay in this browser: a link contains only the name."
            >
              {(named) => (
                <input
                  {...named}
                  type="file"
                  multiple
                  accept=".proto,.avsc"
                  onChange={({ currentTarget }) => {
                    if (currentTarget.files?.length) void open([...currentTarget.files]);
                    // The list below names the files, and the same file can be chosen again after a change.
                    currentTarget.value = '';
                  }}
                />
              )}
            </Field>
            {files.some((one) => one.name !== '') && (
              <div class="chips" role="group" aria-label="Chosen schemas">
                {files.map((one) => (
                  <button
                    key={one.name}
                    type="button"
                    aria-label={`Remove ${line(one.name || file)}`}
                    onClick={() => setFiles(files.filter((other) => other !== one))}
                  >
                    <bdi class="mono name">{line(one.name || file)}</bdi>
                    <span class="dim">✕</span>
                  </button>
                ))}
              </div>
            )}
            {others.length > 0 && (
              <SelectField
                label="Main file"
                hint={line(file)}
                value="0"
                options={files.map((one, index) => [String(index), line(one.name)] as const)}
                onChange={(index) =>
                  setFiles(files.toSorted((a, b) => Number(b === files[+index]) - Number(a === files[+index])))
                }
              />
            )}
            <LongTextField
              label="Schema"
              rows={10}
              placeholder={`Or paste the content of the ${ending} file here`}
              value={main?.schema ?? ''}
              onChange={(schema) => setFiles([{ name: main?.name ?? '', schema }, ...others])}
            />
          </>
        )}
        <p class={trial?.isBad === true ? 'verdict error' : 'verdict'} role="status">
          {line(trial?.verdict ?? '')}
        </p>
      </ChangeForm>
    </Dialog>
  );
}

/** The name comes before the package, because a narrow field cuts off the end. */
const messageTitle = (fullName: string): string => line(fullName.replace(/^(.*)\.(.*)$/, '$2 ($1)'));

const NO_SAMPLES: readonly Encoded[] = [];

function useSamples(topic: string, part: RecordPart): readonly Encoded[] {
  const [samples, setSamples] = useState(NO_SAMPLES);
  useEffect(() => {
    const ended = new AbortController();
    samplesOf(topic, ended.signal).then(
      (all) => setSamples(all[part]),
      () => undefined,
    );
    return () => ended.abort();
  }, [topic, part]);
  return samples;
}

async function tried(
  wanted: DataFormat,
  others: readonly SchemaFile[],
  samples: readonly Encoded[],
  part: RecordPart,
): Promise<Trial> {
  if (wanted.schema?.trim() === '') return { verdict: '', isBad: false };
  let messages: readonly string[] = [];
  try {
    messages = await messagesOf(wanted);
    const named = messages.find((one) => `.${one}`.endsWith(`.${wanted.message}`));
    const message = named ?? (messages.length > 1 ? messages[0] : undefined);
    const format = { ...wanted, message, references: await referencesOf(wanted, others) };
    await draftOf(format);
    if (samples.length === 0) return { format, messages, verdict: '', isBad: false };
    const decoded = await Promise.all(samples.map((sample) => decodedContent({ ...sample, format })));
    const misfits = decoded.filter(({ problem }) => problem !== undefined);
    const verdict =
      misfits.length === 0
        ? `The format fits the newest ${counted(samples.length, part)}, such as ${decoded[0]?.text}`
        : `The format does not fit ${count(misfits.length)} of the newest ${counted(samples.length, part)}: ${misfits[0]?.problem}`;
    return { format, messages, verdict: verdict.slice(0, SHOWN_LETTERS), isBad: misfits.length > 0 };
  } catch (error) {
    return { messages, verdict: getErrorMessage(error), isBad: true };
  }
}
