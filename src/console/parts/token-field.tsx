/** The field for the token that authorizes changes. */
import type { JSX } from 'preact';
import { Field } from './fields.tsx';

export function TokenField(): JSX.Element {
  return (
    <Field
      label="Token"
      hint="The text after ?token= in the console address that Blumfeld printed at startup"
    >
      {(controlAttributes) => (
        <input {...controlAttributes} name="token" type="password" autocomplete="off" required />
      )}
    </Field>
  );
}
