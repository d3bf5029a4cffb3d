/** The frame of every page: title, facts, actions and tabs. */
import type { ComponentChildren, JSX } from 'preact';
import { buildPageUrl, type QueryParams } from '../address.ts';
import { isReadOnly } from '../served-as.ts';

interface Tab {
  readonly title: string;
  readonly url: string;
  readonly isActive: boolean;
}

/**
 * Returns the tabs of the page at `path`. Each key of `titles` is the segment that a tab appends to
 * `path`; an empty key stands for `path` itself.
 */
export const buildTabs = (
  path: readonly string[],
  activeSegment: string,
  titles: Readonly<Record<string, string>>,
  query?: QueryParams,
): readonly Tab[] =>
  Object.entries(titles).map(([segment, title]) => ({
    title,
    url: buildPageUrl(segment === '' ? path : [...path, segment], query),
    isActive: segment === activeSegment,
  }));

interface PageProps {
  readonly title: string;
  /** The list that this page belongs to. */
  readonly parentLink?: { readonly title: string; readonly url: string };
  readonly summary?: ComponentChildren;
  /** Buttons that change something. A read-only console hides them. */
  readonly actions?: ComponentChildren;
  readonly tabs?: readonly Tab[];
  readonly children: ComponentChildren;
}

export function Page({
  title,
  parentLink,
  summary,
  actions,
  tabs,
  children,
}: PageProps): JSX.Element {
  return (
    <>
      <header class="page-head">
        <h1>
          {parentLink !== undefined && (
            <>
              <a href={parentLink.url} data-page>
                {parentLink.title}
              </a>
              <span class="slash" aria-hidden="true">
                /
              </span>
            </>
          )}
          <span class="name" title={title}>
            {title}
          </span>
        </h1>
        <div class="facts">{summary}</div>
        <div class="actions">{!isReadOnly && actions}</div>
      </header>
      {tabs !== undefined && (
        <nav class="tabs" aria-label="Views">
          {tabs.map((tab) => (
            <a
              key={tab.title}
              href={tab.url}
              data-page
              aria-current={tab.isActive ? 'page' : undefined}
            >
              {tab.title}
            </a>
          ))}
        </nav>
      )}
      <div class="page-body">{children}</div>
    </>
  );
}
