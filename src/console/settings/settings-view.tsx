/** Lists the settings of a topic, broker or group with value, source and documentation. */
import type { JSX } from 'preact';
import { addressOf } from '../address.ts';
import { at } from '../control-client.ts';
import { here } from '../here.ts';
import { CheckChoice, FilterField } from '../parts/filters.tsx';
import { type Column, Grid } from '../parts/grid.tsx';
import { Empty, Problem } from '../parts/states.tsx';
import { line } from '../plain.ts';
import type { SettingsList } from '../../control/operations/settings.ts';
import type { Setting } from './setting.ts';
import { useWatched } from '../watching.ts';
import { helpOf } from './help.ts';
import { inWords } from './in-words.ts';
import { SettingDetail } from './setting-detail.tsx';
import { originOf } from './origin.ts';

interface SettingsViewProps {
  readonly kind: 'topics' | 'brokers' | 'groups';
  readonly name: string;
}

const EVERY_MS = 5000;

export function SettingsView({ kind, name }: SettingsViewProps): JSX.Element {
  const { value, error, refresh } = useWatched<SettingsList>(at`settings?kind=${kind}&name=${name}`, EVERY_MS);
  const { filter = '', changed, open } = here.value.query;
  const wanted = filter.toLowerCase();
  const settings = (value?.settings ?? []).filter(
    (one) =>
      (changed === undefined || originOf(one).isChanged) &&
      (one.name.includes(wanted) || helpOf(one).toLowerCase().includes(wanted)),
  );
  const opened = value?.settings.find((one) => one.name === open);
  return (
    <>
      <div class="filters">
        <FilterField label="Filter by name or description" />
        <CheckChoice name="changed" label="Changed only" />
      </div>
      {error !== undefined && <Problem error={error} />}
      <div class="split">
        {value !== undefined && (
          <Grid
            label="Settings"
            columns={COLUMNS}
            rows={settings}
            keyOf={(one) => one.name}
            address={(one) => addressOf(here.value.path, { ...here.value.query, open: one.name })}
            selected={open}
            empty={
              <Empty title={changed === undefined ? `No setting matches “${filter}”` : 'All settings have their defaults'} />
            }
          />
        )}
        {opened !== undefined && <SettingDetail key={open} kind={kind} of={name} setting={opened} onChanged={refresh} />}
      </div>
    </>
  );
}

const COLUMNS: readonly Column<Setting>[] = [
  {
    title: 'Setting',
    grows: 3,
    sortBy: ({ name }) => name,
    cell: ({ name }) => <span class="mono name">{name}</span>,
  },
  {
    title: 'Value',
    grows: 2,
    cell: ({ name, value, isSensitive }) =>
      isSensitive ? (
        <span class="dim">secret</span>
      ) : value === null || value === '' ? (
        <span class="dim">–</span>
      ) : (
        <>
          {inWords(name, value)} <bdi class={`mono${inWords(name, value) === undefined ? '' : ' dim'}`}>{line(value)}</bdi>
        </>
      ),
  },
  {
    title: 'Source',
    grows: 1,
    isExtra: true,
    sortBy: (setting) => originOf(setting).text,
    cell: (setting) => {
      const { text, isChanged } = originOf(setting);
      return <span class={isChanged ? undefined : 'dim'}>{text}</span>;
    },
  },
  {
    title: 'Description',
    grows: 4,
    isExtra: true,
    cell: (setting) => <span class="dim">{helpOf(setting)}</span>,
  },
];
