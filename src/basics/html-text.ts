/**
 * Converts simple HTML to text on one line. Keeps unknown tags, which may be placeholders such as
 * `<host>`.
 */

const INLINE_TAG_PATTERN = /<\/?(?:code|b|i|em|strong|tt|sup|a)>|<a\s+href=[^>]*>/gi;
const BLOCK_TAG_PATTERN = /<\/?(?:p|br|ul|ol|li|pre|table|thead|tbody|tr|th|td|h\d)\s*\/?>/gi;

const ENTITIES: Readonly<Record<string, string>> = {
  lt: '<',
  gt: '>',
  amp: '&',
  quot: '"',
  nbsp: ' ',
};

export const htmlToText = (html: string): string =>
  html
    .replaceAll(INLINE_TAG_PATTERN, '')
    .replaceAll(/<li>/gi, ' • ')
    .replaceAll(BLOCK_TAG_PATTERN, ' ')
    .replaceAll(/&(lt|gt|amp|quot|nbsp);/g, (entity, name: string) => ENTITIES[name] ?? entity)
    .replaceAll(/\s+/g, ' ')
    .trim();
