/** Saves the filters of a topic by name in this browser, and applies them again. */
import type { JSX } from 'preact';
import { useEffect, useReducer, useState } from 'preact/hooks';
import { buildPageUrl } from '../address.ts';
import { navigate, currentLocation } from '../navigation.ts';
import { MutationForm } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { TextField } from '../parts/fields.tsx';
import { Menu, type MenuItem } from '../parts/menu.tsx';
import { buildTopicStorageKey, loadStoredMap, updateStoredMap } from '../stored-map.ts';
import { splitViewParams } from './view-params.ts';

type Filters = Readonly<Record<string, string>>;

const areFiltersEqual = (a: Filters, b: Filters): boolean =>
  Object.keys(a).length === Object.keys(b).length &&
  Object.entries(a).every(([name, value]) => b[name] === value);

/** The menu of saved filters. It is hidden while no filter is set and none is saved. */
export function SavedFilters({ topic }: { readonly topic: string }): JSX.Element | null {
  const storageKey = buildTopicStorageKey('filters', topic);
  const filtersByName = loadStoredMap<string, Filters>(storageKey);
  const [, forceRender] = useReducer((version: number) => version + 1, 0);
  useEffect(() => {
    addEventListener('storage', forceRender);
    return () => removeEventListener('storage', forceRender);
  }, []);

  const [isNameDialogOpen, setNameDialogOpen] = useState(false);
  const [name, setName] = useState('');

  const { path, query } = currentLocation.value;
  // These query parameters are not filters, so they are not saved. All but `open` stay when saved
  // filters are applied. `from` is where reading starts, `live` shows new messages as they arrive,
  // and `open` names the message whose details are shown.
  const { viewParams, otherParams } = splitViewParams(query);
  const { from, live, open: _, ...filters } = otherParams;
  const activeName = [...filtersByName.keys()].find((savedName) =>
    areFiltersEqual(filtersByName.get(savedName) ?? {}, filters),
  );

  const isFiltered = Object.keys(filters).length > 0;
  if (filtersByName.size === 0 && !isFiltered) return null;

  const updateSavedFilters = (change: (map: Map<string, Filters>) => void): void => {
    updateStoredMap(storageKey, change);
    forceRender(undefined);
  };

  const items: MenuItem[] = [...filtersByName].map(([text, savedFilters]) => ({
    text,
    isChecked: text === activeName,
    run: () => navigate(buildPageUrl(path, { from, live, ...viewParams, ...savedFilters })),
  }));

  if (activeName !== undefined) {
    items.push({
      text: `Delete “${activeName}”`,
      isDangerous: true,
      run: () => updateSavedFilters((map) => map.delete(activeName)),
    });
  } else if (isFiltered) {
    items.push({ text: 'Save these filters …', run: () => setNameDialogOpen(true) });
  }

  return (
    <>
      <Menu title={activeName ?? 'Saved filters'} label="Saved filters" items={items} />
      {isNameDialogOpen && (
        <Dialog title="Save these filters" onClose={() => setNameDialogOpen(false)}>
          <MutationForm
            label="Save"
            changesOnlyBrowserStorage
            onSubmit={async () => updateSavedFilters((map) => map.set(name, filters))}
            onClose={() => setNameDialogOpen(false)}
            isDisabled={name.trim() === ''}
          >
            <TextField
              label="Name"
              value={name}
              onChange={setName}
              hint={
                filtersByName.has(name)
                  ? 'Replaces the saved filters with this name'
                  : `Saved only in this browser, for ${topic}`
              }
            />
          </MutationForm>
        </Dialog>
      )}
    </>
  );
}
