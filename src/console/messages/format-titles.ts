/** The names of formats in menus and sentences. */
import type {
  DataFormat,
  SCHEMALESS_FORMAT_NAMES,
  WrapperFormatName,
} from '../../registry/records/plain/data-format.ts';
import { sanitizeToSingleLine } from '../sanitize.ts';

export const FORMAT_TITLES: Readonly<Record<(typeof SCHEMALESS_FORMAT_NAMES)[number], string>> = {
  text: 'text',
  json: 'JSON',
  long: 'Long',
  integer: 'Integer',
  short: 'Short',
  double: 'Double',
  float: 'Float',
  uuid: 'UUID',
  msgpack: 'MessagePack',
  'raw-protobuf': 'raw Protobuf',
};

export const WRAPPER_TITLES: Readonly<Record<WrapperFormatName, string>> = {
  'time-window': 'time window',
  'session-window': 'session window',
  'window-store': 'window store',
  gzip: 'gzip',
};

/**
 * Longer names of files and Protobuf messages are truncated, because they would widen the menu
 * beyond a phone's screen.
 */
const MAX_TITLE_CHARS = 24;

export function buildFormatTitle({ wrappers, name, file = '', message }: DataFormat): string {
  const innerTitle =
    name === 'avro' || name === 'protobuf'
      ? sanitizeToSingleLine(message?.split('.').at(-1) ?? file)
      : FORMAT_TITLES[name];
  const truncatedTitle =
    innerTitle.length > MAX_TITLE_CHARS ? `${innerTitle.slice(0, MAX_TITLE_CHARS)}…` : innerTitle;

  const wrapperTitles = wrappers.toReversed().map((wrapper) => WRAPPER_TITLES[wrapper]);
  return [truncatedTitle, ...wrapperTitles].join(' in ');
}
