/** Shows one setting with its documentation and the values of all sources, and changes it. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ask, at } from '../control-client.ts';
import { choose } from '../here.ts';
import { useIdentity } from '../identity.ts';
import { notify } from '../parts/change.tsx';
import { Detail } from '../parts/detail.tsx';
import { useExpiring } from '../parts/expiring.tsx';
import { TextField } from '../parts/fields.tsx';
import { LosingChange } from '../parts/losing-change.tsx';
import { plain } from '../plain.ts';
import { isReadOnly as isConsoleReadOnly } from '../served-as.ts';
import type { Setting } from './setting.ts';
import { helpOf } from './help.ts';
import { allowedInWords, inWords } from './in-words.ts';
import { originOf } from './origin.ts';

interface SettingDetailProps {
  readonly kind: string;
  readonly of: string;
  readonly setting: Setting;
  onChanged(): void;
}

/** Sources whose value the console can remove. */
const OWN: ReadonlySet<string> = new Set(['DYNAMIC_TOPIC_CONFIG', 'DYNAMIC_GROUP_CONFIG', 'DYNAMIC_BROKER_CONFIG']);

/** Settings of topics and brokers that decide which records are deleted. */
const DELETING = /^(log\.)?(retention\.(ms|minutes|hours|bytes)|cleanup\.policy)$/;

export function SettingDetail({ kind, of, setting, onChanged }: SettingDetailProps): JSX.Element {
  const { name, isReadOnly, isSensitive, type, defaultValue, validValues, synonyms, source } = setting;
  const [value, setValue] = useState(setting.value ?? '');
  const isRemovable = OWN.has(source) && !isReadOnly;
  const deletes = DELETING.test(name) ? at`expiring?kind=${kind}&name=${of}&setting=${name}` : undefined;
  const changed = useExpiring(deletes && !['', setting.value].includes(value) ? deletes + at`&value=${value}` : undefined);
  const removed = useExpiring(isRemovable ? deletes : undefined);
  const replacesAll = useIdentity().value?.unsupported.includes('incremental-configs') === true;
  const close = (): void => choose({ open: undefined });
  const put = async (body: object, notification: string): Promise<void> => {
    await ask(at`settings?kind=${kind}&name=${of}`, { method: 'PUT', body });
    notify(notification);
    onChanged();
  };
  return (
    <Detail label={name} title={<span class="mono">{name}</span>}>
      <div class="detail-body prose">
        <p>{helpOf(setting)}</p>
        {isReadOnly ? (
          <p class="dim">This setting is read-only: the broker reads it at startup.</p>
        ) : (
          <LosingChange
            label="Change"
            records={changed.records}
            isDangerous={changed.note !== null}
            name={of}
            change={() => put({ set: { [name]: value } }, `${name} is ${isSensitive ? 'changed' : value}`)}
            onClose={close}
            isDisabled={value === (setting.value ?? '')}
          >
            <TextField
              label="Value"
              type={isSensitive ? 'password' : 'text'}
              class="mono"
              value={value}
              onChange={setValue}
              hint={[inWords(name, value), allowedInWords(type, validValues)].filter(Boolean).join(' · ')}
            />
            {changed.note}
            {replacesAll && !isConsoleReadOnly && (
              <p class="warn">
                Kafka before 2.3 replaces all settings at once. Changing or removing a value can overwrite another client's change
                at the same moment.
              </p>
            )}
          </LosingChange>
        )}
        {synonyms.length > 0 && (
          <>
            <h3>Sources</h3>
            <table>
              <tbody>
                {synonyms.map((one, index) => (
                  <tr key={`${one.name} ${one.source}`} class={index === 0 ? undefined : 'dim'}>
                    <td>{originOf(one).text}</td>
                    <td class="mono">{one.name}</td>
                    <td class="mono number">{one.value === null ? '–' : plain(one.value)}</td>
                  </tr>
                ))}
              </tbody>
            </table>
          </>
        )}
        {defaultValue !== null && (
          <p class="dim">
            Default: {defaultValue === '' ? 'empty' : [defaultValue, inWords(name, defaultValue)].filter(Boolean).join(', ')}
          </p>
        )}
        {isRemovable && (
          <LosingChange
            label="Remove this value"
            records={removed.records}
            isDangerous={removed.note !== null}
            isQuiet
            name={of}
            change={() => put({ remove: [name] }, `Removed the value of ${name}`).then(close)}
          >
            {removed.note}
          </LosingChange>
        )}
      </div>
    </Detail>
  );
}
