/** Filters of lists. Their values are in the page's address, which can therefore be shared. */
import type { JSX } from 'preact';
import { updateQueryParams, currentLocation } from '../navigation.ts';
import { CheckboxField } from './fields.tsx';

/** Filters the list while the user types. The key `/` focuses this field. */
export function FilterField({ label }: { readonly label: string }): JSX.Element {
  return (
    <input
      type="search"
      data-filter
      placeholder={label}
      aria-label={label}
      value={currentLocation.value.query['filter'] ?? ''}
      onInput={(event) => updateQueryParams({ filter: event.currentTarget.value })}
    />
  );
}

export function CheckboxFilter({
  name,
  label,
}: {
  readonly name: string;
  readonly label: string;
}): JSX.Element {
  return (
    <CheckboxField
      isChecked={currentLocation.value.query[name] !== undefined}
      onChange={(isChecked) => updateQueryParams({ [name]: isChecked ? 'yes' : undefined })}
    >
      {label}
    </CheckboxField>
  );
}
