/** The parameters of a topic's address that say how messages are shown, and not which ones. */
import type { PageLocation } from '../address.ts';

const VIEW_PARAMS = ['keyFormat', 'valueFormat', 'keySchema', 'valueSchema', 'columns'];

export function splitViewParams(query: PageLocation['query']) {
  const entries = Object.entries(query);
  return {
    viewParams: Object.fromEntries(entries.filter(([name]) => VIEW_PARAMS.includes(name))),
    otherParams: Object.fromEntries(entries.filter(([name]) => !VIEW_PARAMS.includes(name))),
  };
}
