/** Shows one setting with its documentation and the values of all sources, and changes it. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { requestApi, encodeApiPath } from '../control-client.ts';
import { updateQueryParams } from '../navigation.ts';
import { useClusterIdentity } from '../identity.ts';
import { showToast } from '../parts/change.tsx';
import { DetailPanel } from '../parts/detail.tsx';
import { useExpiringRecords } from '../parts/expiring.tsx';
import { TextField } from '../parts/fields.tsx';
import { DestructiveChangeForm } from '../parts/destructive-change.tsx';
import { sanitizeText } from '../sanitize.ts';
import { isReadOnly as isConsoleReadOnly } from '../served-as.ts';
import type { Setting } from './setting.ts';
import { getSettingHelp } from './help.ts';
import { describeAllowedValues, humanizeSettingValue } from './in-words.ts';
import { describeSettingOrigin } from './origin.ts';

interface SettingDetailProps {
  readonly kind: string;
  readonly resourceName: string;
  readonly setting: Setting;
}

/** Sources whose value the console can remove. */
const REMOVABLE_SOURCES: ReadonlySet<string> = new Set([
  'DYNAMIC_TOPIC_CONFIG',
  'DYNAMIC_GROUP_CONFIG',
  'DYNAMIC_BROKER_CONFIG',
]);

/** Settings of topics and brokers that decide which records are deleted. */
const RETENTION_SETTING_PATTERN = /^(log\.)?(retention\.(ms|minutes|hours|bytes)|cleanup\.policy)$/;

export function SettingDetail({ kind, resourceName, setting }: SettingDetailProps): JSX.Element {
  const { name, isReadOnly, isSensitive, type, defaultValue, validValues, synonyms, source } =
    setting;
  // Until the user types, the field follows the changes of other clients.
  const [value = setting.value ?? '', setValue] = useState<string | undefined>();
  const isRemovable = REMOVABLE_SOURCES.has(source) && !isReadOnly;

  const expiringRecordsPath = RETENTION_SETTING_PATTERN.test(name)
    ? encodeApiPath`expiring?kind=${kind}&name=${resourceName}&setting=${name}`
    : undefined;
  const hasNewValue = value !== '' && value !== setting.value;
  const expiringOnChange = useExpiringRecords(
    expiringRecordsPath && hasNewValue
      ? expiringRecordsPath + encodeApiPath`&value=${value}`
      : undefined,
  );
  const expiringOnRemoval = useExpiringRecords(isRemovable ? expiringRecordsPath : undefined);

  const replacesAllConfigs =
    useClusterIdentity().value?.unsupported.includes('incremental-configs') === true;

  const closeDetail = (): void => updateQueryParams({ open: undefined });
  const updateSettings = async (body: object, notification: string): Promise<void> => {
    await requestApi(encodeApiPath`settings?kind=${kind}&name=${resourceName}`, {
      method: 'PUT',
      body,
    });
    showToast(notification);
  };

  return (
    <DetailPanel label={name} title={<span class="mono">{name}</span>}>
      <div class="detail-body prose">
        <p>{getSettingHelp(setting)}</p>
        {isReadOnly ? (
          <p class="dim">This setting is read-only: the broker reads it at startup.</p>
        ) : (
          <DestructiveChangeForm
            label="Change"
            lostRecordCount={expiringOnChange.recordCount}
            isDangerous={expiringOnChange.note !== null}
            nameToTypeToConfirm={resourceName}
            onSubmit={() =>
              updateSettings(
                { set: { [name]: value } },
                `${name} is ${isSensitive ? 'changed' : value}`,
              )
            }
            onClose={closeDetail}
            isDisabled={value === (setting.value ?? '')}
          >
            <TextField
              label="Value"
              type={isSensitive ? 'password' : 'text'}
              class="mono"
              value={value}
              onChange={setValue}
              hint={[humanizeSettingValue(name, value), describeAllowedValues(type, validValues)]
                .filter(Boolean)
                .join(' · ')}
            />
            {expiringOnChange.note}
            {replacesAllConfigs && !isConsoleReadOnly && (
              <p class="warn">
                Kafka before 2.3 replaces all settings at once. Changing or removing a value can
                overwrite another client's change at the same moment.
              </p>
            )}
          </DestructiveChangeForm>
        )}
        {synonyms.length > 0 && (
          <>
            <h3>Sources</h3>
            <table>
              <tbody>
                {synonyms.map((synonym, index) => (
                  <tr
                    key={`${synonym.name} ${synonym.source}`}
                    class={index === 0 ? undefined : 'dim'}
                  >
                    <td>{describeSettingOrigin(synonym).text}</td>
                    <td class="mono">{synonym.name}</td>
                    <td class="mono number">
                      {synonym.value === null ? '–' : sanitizeText(synonym.value)}
                    </td>
                  </tr>
                ))}
              </tbody>
            </table>
          </>
        )}
        {defaultValue !== null && (
          <p class="dim">
            Default:{' '}
            {defaultValue === ''
              ? 'empty'
              : [defaultValue, humanizeSettingValue(name, defaultValue)].filter(Boolean).join(', ')}
          </p>
        )}
        {isRemovable && (
          <DestructiveChangeForm
            label="Remove this value"
            lostRecordCount={expiringOnRemoval.recordCount}
            isDangerous={expiringOnRemoval.note !== null}
            isSecondary
            nameToTypeToConfirm={resourceName}
            onSubmit={() =>
              updateSettings({ remove: [name] }, `Removed the value of ${name}`).then(closeDetail)
            }
          >
            {expiringOnRemoval.note}
          </DestructiveChangeForm>
        )}
      </div>
    </DetailPanel>
  );
}
