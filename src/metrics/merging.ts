/** Merges the metrics of several brokers. Each sample gets the label `broker`. */
import type { ScrapeResult } from './exposition.ts';

const SAMPLE_PATTERN = /^(\w+)(?:\{(.+)\})?(?= \S+$)/gm;

/** Captures the header of a metric, if one begins here, and a bounded number of samples. */
const SECTION_PATTERN = /(?!$)((?:#[^\n]*\n)*)((?:[^#][^\n]*\n){0,256})/g;

interface BrokerSamples {
  readonly samples: string;
  readonly brokerId: number | undefined;
}

/**
 * Merges the scrapes, which must all have the same format. `brokerIds` has the id of each scrape's
 * broker, in the same order.
 */
export function mergeScrapes(
  scrapes: readonly ScrapeResult[],
  brokerIds: readonly number[],
): ScrapeResult {
  const samplesByHeader = new Map<string, BrokerSamples[]>();

  for (const [i, { chunks }] of scrapes.entries()) {
    let brokerSamples: BrokerSamples[] = [];
    // Joins the chunks first, because those of a broker in another process end wherever the network
    // has split them.
    const text = [...chunks].join('');

    for (const [, header = '', samples = ''] of text.matchAll(SECTION_PATTERN)) {
      // A section without a header continues the metric of the previous section.
      if (header !== '') {
        brokerSamples = samplesByHeader.get(header) ?? [];
        samplesByHeader.set(header, brokerSamples);
      }
      brokerSamples.push({ samples, brokerId: brokerIds[i] });
    }
  }

  return { contentType: scrapes[0]?.contentType ?? '', chunks: renderChunks(samplesByHeader) };
}

const EOF_MARKER = '# EOF\n';

/** Adds the labels while the text is sent, so that other requests can be processed in between. */
function* renderChunks(
  samplesByHeader: ReadonlyMap<string, readonly BrokerSamples[]>,
): Iterable<string> {
  for (const [header, brokerSamples] of samplesByHeader) {
    if (header === EOF_MARKER) continue;

    let prefix = header;
    for (const { samples, brokerId } of brokerSamples) {
      const withBrokerLabel = (_match: string, name: string, labels?: string): string => {
        const otherLabels = labels === undefined ? '' : `${labels},`;
        return `${name}{${otherLabels}broker="${brokerId}"}`;
      };

      yield prefix + samples.replaceAll(SAMPLE_PATTERN, withBrokerLabel);
      prefix = '';
    }
  }

  // The marker must come last, even if a later broker has metrics that the first one lacks.
  if (samplesByHeader.has(EOF_MARKER)) yield EOF_MARKER;
}
