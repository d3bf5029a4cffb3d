/** Measures the page and its parts. */
import { signal } from '@preact/signals';
import type { RefObject } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';

const NARROW_MEDIA_QUERY = matchMedia('(max-width: 700px)');

/** True while the page is as narrow as on a phone. */
export const isNarrowScreen = signal(NARROW_MEDIA_QUERY.matches);

NARROW_MEDIA_QUERY.addEventListener('change', () => {
  isNarrowScreen.value = NARROW_MEDIA_QUERY.matches;
});

/** Returns whether the element has at least `minWidth` pixels. */
export function useIsWide(elementRef: RefObject<HTMLElement | null>, minWidth: number): boolean {
  const [isWide, setWide] = useState(false);

  useLayoutEffect(() => {
    const element = elementRef.current;
    if (element === null) return;

    const measure = (): void => setWide(element.clientWidth >= minWidth);
    measure();

    const observer = new ResizeObserver(measure);
    observer.observe(element);
    return () => observer.disconnect();
  }, []);

  return isWide;
}
