/** Components whose code and styles the browser loads when it shows them for the first time. */
import { signal } from '@preact/signals';
import type { FunctionComponent } from 'preact';
import { useEffect } from 'preact/hooks';
import { ErrorAlert } from './states.tsx';

let stylesPromise: Promise<unknown> | undefined;

const loadStyles = (): Promise<unknown> =>
  new Promise((onload, onerror) => {
    const href = document.querySelector<HTMLMetaElement>('meta[name=styles]')?.content;
    const link = document.createElement('link');
    Object.assign(link, { rel: 'stylesheet', href, onload, onerror });
    document.head.append(link);
  });

export function createLazyComponent<P extends object>(
  load: () => Promise<FunctionComponent<P>>,
): FunctionComponent<P> {
  const component = signal<FunctionComponent<P> | undefined>(undefined);
  const hasFailed = signal(false);

  return (props) => {
    useEffect(() => {
      if (component.value !== undefined) return;

      const componentPromise = load();
      stylesPromise ??= loadStyles();
      Promise.all([componentPromise, stylesPromise]).then(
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
    if (!hasFailed.value) return null;
    return (
      <ErrorAlert error={new Error('This part of the console cannot be loaded. Reload the page')} />
    );
  };
}
