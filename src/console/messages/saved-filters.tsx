/** Saves the filters of a topic by name in this browser, and applies them again. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { addressOf } from '../address.ts';
import { go, here } from '../here.ts';
import { ChangeForm } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { TextField } from '../parts/fields.tsx';
import { Menu, type MenuItem } from '../parts/menu.tsx';
import { storedMap } from '../stored-map.ts';

type Filters = Readonly<Record<string, string>>;

const storedName = (topic: string): string => `blumfeld.filters.${topic}`;

const storedFor = (topic: string): ReadonlyMap<string, Filters> => storedMap(storedName(topic));

const isSame = (a: Filters, b: Filters): boolean =>
  Object.keys(a).length === Object.keys(b).length && Object.entries(a).every(([name, value]) => b[name] === value);

/** Hidden while there is nothing to save or to apply. */
export function SavedFilters({ topic }: { readonly topic: string }): JSX.Element | null {
  const [saved, setSaved] = useState(() => storedFor(topic));
  const [isNaming, setNaming] = useState(false);
  const [name, setName] = useState('');
  const { path, query } = here.value;
  // These parts of the address are not filters. They stay as they are when saved filters are applied.
  const { from, live, keyFormat, valueFormat, columns, open: _, ...filters } = query;
  const current = [...saved.keys()].find((one) => isSame(saved.get(one) ?? {}, filters));
  const isFiltered = Object.keys(filters).length > 0;
  if (saved.size === 0 && !isFiltered) return null;

  const store = (changed: ReadonlyMap<string, Filters>): void => {
    localStorage.setItem(storedName(topic), JSON.stringify([...changed]));
    setSaved(changed);
  };
  const items: MenuItem[] = [...saved].map(([text, its]) => ({
    text,
    isChecked: text === current,
    run: () => go(addressOf(path, { from, live, keyFormat, valueFormat, columns, ...its })),
  }));
  if (current !== undefined)
    items.push({
      text: `Delete “${current}”`,
      isDangerous: true,
      run: () => store(new Map([...saved].filter(([one]) => one !== current))),
    });
  else if (isFiltered) items.push({ text: 'Save these filters …', run: () => setNaming(true) });
  return (
    <>
      <Menu title={current ?? 'Saved filters'} label="Saved filters" items={items} />
      {isNaming && (
        <Dialog title="Save these filters" onClose={() => setNaming(false)}>
          <ChangeForm
            label="Save"
            isLocal
            change={async () => store(new Map([...saved, [name, filters]]))}
            onClose={() => setNaming(false)}
            isDisabled={name.trim() === ''}
          >
            <TextField
              label="Name"
              value={name}
              onChange={setName}
              hint={saved.has(name) ? 'Replaces the saved filters with this name' : `Saved only in this browser, for ${topic}`}
            />
          </ChangeForm>
        </Dialog>
      )}
    </>
  );
}
