/** Finds the subject of a schema whose id is in a record, and goes to its page. */
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { buildPageUrl } from '../address.ts';
import { encodeApiPath } from '../control-client.ts';
import { navigate } from '../navigation.ts';
import { Page } from '../parts/page.tsx';
import { EmptyState, ErrorAlert } from '../parts/states.tsx';
import { usePolledResource } from '../polled-resource.ts';

interface SchemaVersionList {
  readonly versions: readonly { readonly subject: string; readonly version: number }[];
}

export function SchemaWithId({ id }: { readonly id: string }): JSX.Element {
  const { value: versionList, error } = usePolledResource<SchemaVersionList>(
    encodeApiPath`schemas/${id}/versions`,
  );
  const onlyVersion = versionList?.versions.length === 1 ? versionList.versions[0] : undefined;

  useEffect(() => {
    if (onlyVersion === undefined) return;
    const url = buildPageUrl(['schemas', onlyVersion.subject], { version: onlyVersion.version });
    navigate(url, { replace: true });
  }, [onlyVersion]);

  return (
    <Page title={`Schema ${id}`} parentLink={{ title: 'Schemas', url: buildPageUrl(['schemas']) }}>
      {error !== undefined && <ErrorAlert error={error} />}
      {versionList !== undefined && onlyVersion === undefined && (
        <EmptyState
          title={
            versionList.versions.length === 0
              ? 'The subject of this schema is deleted'
              : 'Several subjects have this schema'
          }
        >
          {versionList.versions.map(({ subject, version }) => (
            <p key={`${subject} ${version}`}>
              <a href={buildPageUrl(['schemas', subject], { version })} data-page>
                {subject}, version {version}
              </a>
            </p>
          ))}
        </EmptyState>
      )}
    </Page>
  );
}
