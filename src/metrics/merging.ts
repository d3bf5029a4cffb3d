/** Merges the metrics of several brokers. Each sample gets the label `brokerId`. */
import type { ScrapeResult } from './exposition.ts';

const SAMPLE_PATTERN = /^(\w+)(?:\{(.+)\})?(?= \S+$)/gm;

interface BrokerSamples {
  readonly samples: string;
  readonly brokerId: number | undefined;
}

/** All scrapes must have the same format. */
export function mergeScrapes(
  scrapes: readonly ScrapeResult[],
  brokerIds: readonly number[],
): ScrapeResult {
  const samplesByHeader = new Map<string, BrokerSamples[]>();
  for (const [i, { pieces }] of scrapes.entries()) {
    let brokerSamples: BrokerSamples[] = [];
    for (const chunk of pieces) {
      const [header = ''] = /^(?:#.*\n)+/.exec(chunk) ?? [];
      if (header !== '') {
        brokerSamples = samplesByHeader.get(header) ?? [];
        samplesByHeader.set(header, brokerSamples);
      }
      brokerSamples.push({ samples: chunk.slice(header.length), brokerId: brokerIds[i] });
    }
  }
  return { contentType: scrapes[0]?.contentType ?? '', pieces: renderChunks(samplesByHeader) };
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
      const withBrokerLabel = (_match: string, name: string, labels?: string): string =>
        `${name}{${labels === undefined ? '' : `${labels},`}broker="${brokerId}"}`;
      yield prefix + samples.replaceAll(SAMPLE_PATTERN, withBrokerLabel);
      prefix = '';
    }
  }
  if (samplesByHeader.has(EOF_MARKER)) yield EOF_MARKER;
}
