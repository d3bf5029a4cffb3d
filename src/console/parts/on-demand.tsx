/** Components whose code and styles the browser loads when it shows them for the first time. */
import { signal } from '@preact/signals';
import type { FunctionComponent } from 'preact';
import { useEffect } from 'preact/hooks';
import { Problem } from './states.tsx';

let styles: Promise<unknown> | undefined;

const loadStyles = (): Promise<unknown> =>
  new Promise((onload, onerror) => {
    const href = document.querySelector<HTMLMetaElement>('meta[name=styles]')?.content;
    document.head.append(Object.assign(document.createElement('link'), { rel: 'stylesheet', href, onload, onerror }));
  });

export function onDemand<P extends object>(load: () => Promise<FunctionComponent<P>>): FunctionComponent<P> {
  const component = signal<FunctionComponent<P> | undefined>(undefined);
  const hasFailed = signal(false);
  return (props) => {
    useEffect(() => {
      if (component.value !== undefined) return;
      Promise.all([load(), (styles ??= loadStyles())]).then(
        ([loaded]) => {
          component.value = loaded;
        },
        () => {
          hasFailed.value = true;
        },
      );
    }, []);
    const Loaded = component.value;
    if (Loaded !== undefined) return <Loaded {...props} />;
    return hasFailed.value ? <Problem error={new Error('This part of the console cannot be loaded. Reload the page')} /> : null;
  };
}
