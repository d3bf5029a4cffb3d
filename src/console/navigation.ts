/** The current address. Links to other pages change the address without a reload. */
import { signal } from '@preact/signals';
import {
  type PageLocation,
  buildPageUrl,
  type QueryParams,
  parsePageLocation,
  setBasePath,
} from './address.ts';
import { basePath } from './served-as.ts';

setBasePath(basePath);

const readLocation = (): PageLocation =>
  parsePageLocation(location.pathname, location.search, location.hash);

export const currentLocation = signal(readLocation());

export function navigate(url: string, options: { readonly replace?: boolean } = {}): void {
  if (url === location.pathname + location.search + location.hash) return;

  if (options.replace === true) history.replaceState(null, '', url);
  else history.pushState(null, '', url);
  currentLocation.value = readLocation();
}

/**
 * Sets query parameters of the current address. A parameter with the value undefined is removed.
 */
export function updateQueryParams(
  changes: QueryParams,
  options: { readonly replace?: boolean } = { replace: true },
): void {
  const { path, query } = currentLocation.value;
  navigate(buildPageUrl(path, { ...query, ...changes }), options);
}

export function installLinkNavigation(): void {
  addEventListener('popstate', () => {
    currentLocation.value = readLocation();
  });

  document.addEventListener('click', (event) => {
    const isUnmodifiedClick =
      event.button === 0 && !event.metaKey && !event.ctrlKey && !event.shiftKey && !event.altKey;
    const link = event.target instanceof Element ? event.target.closest('a') : null;

    if (!isUnmodifiedClick || event.defaultPrevented || link === null) return;
    if (link.target !== '' || link.hasAttribute('download')) return;
    if (link.origin !== location.origin || !link.hasAttribute('data-page')) return;

    event.preventDefault();
    navigate(link.pathname + link.search + link.hash);
  });
}
