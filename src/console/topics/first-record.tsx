/**
 * Shows code that produces a first record, while the broker has no topics. Remembers the selected
 * language.
 */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { useClusterIdentity } from '../identity.ts';
import { CopyButton } from '../parts/copy.tsx';
import { CODE_SNIPPET_LANGUAGES } from './languages.ts';

const LANGUAGE_STORAGE_KEY = 'blumfeld.language';

export function FirstRecordGuide(): JSX.Element {
  const { value: identity } = useClusterIdentity();
  const [selectedLanguage, setSelectedLanguage] = useState(
    localStorage.getItem(LANGUAGE_STORAGE_KEY),
  );

  const language =
    CODE_SNIPPET_LANGUAGES.find(({ name }) => name === selectedLanguage) ??
    CODE_SNIPPET_LANGUAGES[0];
  const servers = identity?.bootstrapServers ?? `${location.hostname}:9092`;
  const snippet = language?.buildSnippet(servers) ?? '';

  return (
    <section class="first">
      <h2>Produce a first record</h2>
      <p>
        This broker has no topics yet. The first record creates one, which appears here at once.
      </p>
      <div class="segments" role="group" aria-label="Language">
        {CODE_SNIPPET_LANGUAGES.map(({ name }) => (
          <button
            key={name}
            aria-pressed={name === language?.name}
            onClick={() => {
              localStorage.setItem(LANGUAGE_STORAGE_KEY, name);
              setSelectedLanguage(name);
            }}
          >
            {name}
          </button>
        ))}
      </div>
      <div class="code">
        <pre tabIndex={0}>{snippet}</pre>
        <CopyButton text={snippet} />
      </div>
      {language?.dependency !== undefined && (
        <p class="dim">
          Requires <code>{language.dependency}</code>
        </p>
      )}
    </section>
  );
}
