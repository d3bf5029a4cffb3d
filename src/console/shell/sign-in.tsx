/** The page that requests the token: a secured broker shows no data without it. */
import type { JSX } from 'preact';
import { signIn } from '../control-client.ts';
import { MutationForm } from '../parts/change.tsx';
import { TokenField } from '../parts/token-field.tsx';

export function SignIn(): JSX.Element {
  const submit = async (form: FormData): Promise<void> => {
    await signIn(String(form.get('token')));
    location.reload();
  };

  return (
    <section class="first">
      <h2>This console requires a token</h2>
      <MutationForm label="Sign in" changesOnlyBrowserStorage onSubmit={submit}>
        <TokenField />
      </MutationForm>
    </section>
  );
}
