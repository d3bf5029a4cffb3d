/** Components whose code and styles the browser loads when it shows them for the first time. */
import { signal } from '@preact/signals';
import type { FunctionComponent } from 'preact';
import { useEffect } from 'preact/hooks';
import { ErrorAlert } from './states.tsx';

let stylesPromise: Promise<unknown> | undefined;

const loadStyles = (): Promise<unknown> =>
  new Promise((onload, onerror) => {
    const href = document.querySelector<HTMLMetaElement>('meta[name=styles]')?.content;
    document.head.append(
      Object.assign(document.createElement('link'), { rel: 'stylesheet', href, onload, onerror }),
    );
  });

export function createLazyComponent<P extends object>(
  load: () => Promise<FunctionComponent<P>>,
): FunctionComponent<P> {
  const component = signal<FunctionComponent<P> | undefined>(undefined);
  const hasFailed = signal(false);
  return (props) => {
    useEffect(() => {
      if (component.value !== undefined) return;
      Promise.all([load(), (stylesPromise ??= loadStyles())]).then(
        ([loadedComponent]) => {
          component.value = loadedComponent;
        },
        () => {
          hasFailed.value = true;
        },
      );
    }, []);
    const LoadedComponent = component.value;
    if (LoadedComponent !== undefined) return <LoadedComponent {...props} />;
    return hasFailed.value ? (
      <ErrorAlert error={new Error('This part of the console cannot be loaded. Reload the page')} />
    ) : null;
  };
}
