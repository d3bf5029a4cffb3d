/**
 * The dark or light theme. The page follows the system's theme until the user selects the other
 * theme.
 */
import { signal } from '@preact/signals';

const THEME_STORAGE_KEY = 'blumfeld.theme';
const PREFERS_DARK_QUERY = matchMedia('(prefers-color-scheme: dark)');

export type Theme = 'dark' | 'light';

const storedTheme = localStorage.getItem(THEME_STORAGE_KEY);

/** The selected theme; undefined to follow the system. */
const selectedTheme = signal<Theme | undefined>(
  storedTheme === 'dark' || storedTheme === 'light' ? storedTheme : undefined,
);

export function applyTheme(): void {
  if (selectedTheme.value === undefined) delete document.documentElement.dataset['theme'];
  else document.documentElement.dataset['theme'] = selectedTheme.value;
}

/**
 * Toggles between dark and light. Switching to the system's theme removes the stored choice, so
 * that the page follows the system again.
 */
export function switchTheme(): void {
  const systemTheme: Theme = PREFERS_DARK_QUERY.matches ? 'dark' : 'light';
  const currentTheme = selectedTheme.value ?? systemTheme;
  const nextTheme: Theme = currentTheme === 'dark' ? 'light' : 'dark';
  selectedTheme.value = nextTheme === systemTheme ? undefined : nextTheme;

  if (selectedTheme.value === undefined) localStorage.removeItem(THEME_STORAGE_KEY);
  else localStorage.setItem(THEME_STORAGE_KEY, selectedTheme.value);
  applyTheme();
}
