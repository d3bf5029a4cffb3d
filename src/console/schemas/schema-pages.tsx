/** Routes the pages of schemas. */
import type { JSX } from 'preact';
import { currentLocation } from '../navigation.ts';
import { SchemaWithId } from './schema-with-id.tsx';
import { SubjectPage } from './subject-page.tsx';
import { SubjectsPage } from './subjects-page.tsx';

export function SchemaPages(): JSX.Element {
  const [, subject, view] = currentLocation.value.path;
  const { id } = currentLocation.value.query;

  if (subject !== undefined) {
    return <SubjectPage key={subject} subject={subject} view={view ?? ''} />;
  }
  return id === undefined ? <SubjectsPage /> : <SchemaWithId id={id} />;
}
