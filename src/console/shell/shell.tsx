/** The frame around every page: header, navigation, search and notifications. */
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import { buildPageUrl } from '../address.ts';
import { unreachableSinceMs, ControlError } from '../control-client.ts';
import { formatDuration, getTimeZone } from '../formatting.ts';
import { currentLocation, updateQueryParams } from '../navigation.ts';
import { type ClusterIdentity, useClusterIdentity } from '../identity.ts';
import { shownDialog } from '../parts/dialog.tsx';
import { notificationText } from '../parts/note.ts';
import { createLazyComponent } from '../parts/on-demand.tsx';
import { EmptyState } from '../parts/states.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { isReadOnly } from '../served-as.ts';
import { ClusterSwitcher, clusterName } from './cluster-choice.tsx';
import { ClusterStatusBadge, polledClusterState } from './cluster-state.tsx';
import { activeShellDialog } from './keys.ts';
import { ConnectionWarning } from './connection-warning.tsx';
import { Search } from './search.tsx';
import { getVisibleSections } from './sections.tsx';
import { useServerWatch } from './server-watch.ts';
import { switchTheme } from './theme.ts';

const SignIn = createLazyComponent(async () => (await import('./sign-in.tsx')).SignIn);
const Shortcuts = createLazyComponent(async () => (await import('./shortcuts.tsx')).Shortcuts);

export function Shell(): JSX.Element {
  const { path } = currentLocation.value;
  const sectionSegment = path[0] ?? 'topics';
  const section = getVisibleSections().find(
    (navSection) => navSection.pathSegment === sectionSegment,
  );

  const isUnreachable = unreachableSinceMs.value !== undefined;
  const { value: identity, error } = useClusterIdentity();
  useServerWatch(identity);
  const needsToken = error instanceof ControlError && error.status === 401;

  const isUnknownCluster = error instanceof ControlError && error.status === 404;

  // The server removes a valid token from the address.
  const [hasOldToken, setHasOldToken] = useState(
    currentLocation.peek().query['token'] !== undefined,
  );
  useEffect(() => {
    if (hasOldToken) updateQueryParams({ token: undefined });
  }, []);

  const titleSegments = path.slice(1).map(sanitizeToSingleLine);
  const title = [
    ...titleSegments.toReversed(),
    section?.title ?? 'Not found',
    ...(clusterName === '' ? [] : [clusterName]),
    'Blumfeld',
  ].join(' · ');
  useEffect(() => {
    document.title = title;
  }, [title]);

  // The browser's Back button works while a dialog is open.
  useLayoutEffect(() => {
    shownDialog.value = undefined;
  }, [buildPageUrl(path)]);

  const closeDialog = (): void => {
    activeShellDialog.value = undefined;
  };

  const renderPage = (): JSX.Element => {
    if (needsToken) return <SignIn />;
    if (isUnknownCluster) {
      return (
        <EmptyState title={`This console has no cluster ${sanitizeToSingleLine(clusterName)}`}>
          <p>
            <a href="/">Go to the first cluster</a>
          </p>
        </EmptyState>
      );
    }
    if (section !== undefined) return <section.pageComponent />;

    return (
      <EmptyState title="Page not found">
        <p>
          <a href={buildPageUrl([])} data-page>
            Go to Topics
          </a>
        </p>
      </EmptyState>
    );
  };

  return (
    <div class={`shell${isUnreachable ? ' is-lost' : ''}`}>
      <a class="skip" href="#main" onClick={focusContent}>
        Skip to content
      </a>
      <TopBar identity={identity} />
      <nav class="sections" aria-label="Sections">
        {getVisibleSections().map((navSection) => (
          <a
            key={navSection.pathSegment}
            href={buildPageUrl([navSection.pathSegment])}
            data-page
            aria-current={navSection === section ? 'page' : undefined}
          >
            {navSection.title}
          </a>
        ))}
      </nav>
      <main id="main" tabIndex={-1}>
        <ConnectionWarning />
        {hasOldToken && (
          <p class="notice warn" role="status">
            The token in this address is wrong or from an earlier start. Blumfeld prints a new
            address at each start.
            <button onClick={() => setHasOldToken(false)}>Close</button>
          </p>
        )}
        {renderPage()}
      </main>
      <p class="note" role="status">
        {notificationText.value}
      </p>
      {shownDialog.value}
      {activeShellDialog.value === 'search' && <Search onClose={closeDialog} />}
      {activeShellDialog.value === 'keys' && <Shortcuts onClose={closeDialog} />}
    </div>
  );
}

/** Keeps the fragment of the address, which may contain schemas. */
function focusContent(event: Event): void {
  event.preventDefault();
  document.getElementById('main')?.focus();
}

function TopBar({ identity }: { readonly identity: ClusterIdentity | undefined }): JSX.Element {
  const brokers =
    polledClusterState.value?.value?.nodes.filter(({ roles }) => roles.includes('broker')) ?? [];
  const imitationLabels = [identity?.hasProfile && 'a profile', identity?.like].filter(Boolean);

  return (
    <header class="top">
      <a class="mark" href={buildPageUrl([])} data-page>
        <svg width="26" height="14" viewBox="0 0 26 14" aria-hidden="true">
          <circle cx="6" cy="5" r="4.5" />
          <circle cx="19" cy="9" r="4.5" />
        </svg>
        Blumfeld
      </a>
      {clusterName !== '' && <ClusterSwitcher />}
      <ClusterStatusBadge />
      {isReadOnly && (
        <span
          class="tag dim"
          title="This console changes nothing. Start it with --allow-changes to allow changes."
        >
          read-only
        </span>
      )}
      {identity?.clockAheadMs !== undefined && (
        <a
          class="tag warn"
          href={buildPageUrl(['laboratory'])}
          title="The broker's clock was advanced"
          data-page
        >
          clock +{formatDuration(identity.clockAheadMs)}
        </a>
      )}
      <span class="modes">
        {imitationLabels.length > 0 && (
          <span
            class="tag dim"
            title="With --like, the broker imitates a release of Apache Kafka, or the profile of a cluster."
          >
            like {imitationLabels.join(' of ')}
          </span>
        )}
        {identity?.worstCase === true && (
          <span
            class="tag warn"
            title="With --worst-case, the broker takes each step as late as Apache Kafka may."
          >
            worst case
          </span>
        )}
      </span>
      {identity !== undefined && (
        <span class="identity">
          {identity.bootstrapServers.split(',')[0]}
          {brokers.length > 1 &&
            brokers.every(({ state }) => state === 'running') &&
            ` · ${brokers.length} brokers`}
        </span>
      )}
      <span class="zone" title={`The console shows all times in the time zone ${getTimeZone()}`}>
        <span class="zone-label">Times in</span> {getTimeZone()}
      </span>
      <button
        class="search-button"
        onClick={() => {
          activeShellDialog.value = 'search';
        }}
      >
        Search <kbd>Ctrl K</kbd>
      </button>
      <button
        class="quiet theme"
        onClick={switchTheme}
        aria-label="Switch between dark and light theme"
        title="Theme"
      >
        <svg width="16" height="16" viewBox="0 0 16 16" aria-hidden="true">
          <circle cx="8" cy="8" r="6.2" fill="none" stroke="currentColor" stroke-width="1.4" />
          <path d="M8 1.8a6.2 6.2 0 0 1 0 12.4z" fill="currentColor" />
        </svg>
      </button>
      <button
        class="quiet help"
        aria-label="Keyboard shortcuts"
        title="Keyboard shortcuts (?)"
        onClick={() => {
          activeShellDialog.value = 'keys';
        }}
      >
        ?
      </button>
    </header>
  );
}
