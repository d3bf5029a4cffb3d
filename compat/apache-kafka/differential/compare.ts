/** Removes the accepted differences from two responses, and finds the remaining differences. */
import { ACCEPTED } from '../accepted.ts';
import type { How } from '../accepted-difference.ts';
import type { Plain } from './plain.ts';

const NOTHING = new Set<Plain>([null, 0, -1, '0', '-1', '', 'AAAAAAAAAAAAAAAAAAAAAA']);
const UUID = /[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}|[\w-]{22}(?=-[A-Z]|$)/g;

const textAt = (element: Plain, field: string): string =>
  element !== null && typeof element === 'object' && !Array.isArray(element) ? String(element[field]) : String(element);

function maskedArray(how: How & object, elements: Plain[], prefix: string): Plain[] {
  if ('sort' in how) {
    const key = (element: Plain): string => `${textAt(element, how.sort).padStart(12, '0')} ${textAt(element, 'topicId')}`;
    return elements.toSorted((a, b) => {
      if (key(a) < key(b)) return -1;
      return key(a) > key(b) ? 1 : 0;
    });
  }
  if ('without' in how) return elements.filter((element) => !how.without.includes(textAt(element, 'name')));
  if ('own' in how)
    return elements.filter((element) => {
      const name = textAt(element, how.own);
      return name.startsWith(prefix) || name === 'null';
    });
  return elements;
}

function masked(how: How, value: Plain, prefix: string): Plain {
  if (typeof how === 'object') {
    if ('map' in how) return how.map(value);
    if (typeof value === 'string' && 'replace' in how) return value.replace(how.replace, how.by);
    return Array.isArray(value) ? maskedArray(how, value, prefix) : value;
  }
  switch (how) {
    case 'ignore':
      return '<something>';
    case 'presence':
      return NOTHING.has(value) ? value : '<some>';
    case 'id':
      return value === null || value === '-1' || value === -1 ? value : '<some>';
    case 'times':
      return typeof value === 'string' ? value.replaceAll(/-?\d{13,}/g, '<time>') : value;
    case 'uuid':
      return typeof value === 'string' ? value.replaceAll(UUID, '<uuid>') : value;
    case 'differs':
      return value;
  }
}

/** Returns a response without the values that may differ. */
export function maskedAnswer(api: string, answer: Plain, prefix: string, inForce = ACCEPTED): Plain {
  const rows = inForce.filter(({ what }) => what === api || what === '*');
  const visit = (value: Plain, path: string): Plain => {
    let current = value;
    for (const row of rows) if (row.path === path) current = masked(row.how, current, prefix);
    if (Array.isArray(current)) return current.map((element) => visit(element, `${path}[]`));
    if (current === null || typeof current !== 'object') return current;
    return Object.fromEntries(
      Object.entries(current).map(([name, inner]) => [name, visit(inner, path === '' ? name : `${path}.${name}`)]),
    );
  };
  return visit(answer, '');
}

const short = (value: Plain | undefined): string => {
  const text = value === undefined ? 'nothing' : JSON.stringify(value);
  return text.length > 200 ? `${text.slice(0, 200)}… (${text.length} characters)` : text;
};

/** Returns a line in the form `path: expected, got actual` for every field that differs. */
export function differences(expected: Plain | undefined, actual: Plain | undefined, path = ''): string[] {
  if (Array.isArray(expected) && Array.isArray(actual)) {
    const length = Math.max(expected.length, actual.length);
    return Array.from({ length }, (_, i) => differences(expected[i], actual[i], `${path}[${i}]`)).flat();
  }
  const isStruct = (value: Plain | undefined): value is { readonly [name: string]: Plain } =>
    typeof value === 'object' && value !== null && !Array.isArray(value);
  if (isStruct(expected) && isStruct(actual)) {
    const names = new Set([...Object.keys(expected), ...Object.keys(actual)]);
    return [...names].flatMap((name) => differences(expected[name], actual[name], path === '' ? name : `${path}.${name}`));
  }
  return expected === actual ? [] : [`${path || 'answer'}: Kafka ${short(expected)}, Blumfeld ${short(actual)}`];
}
