/** Reads the topics that real producers have filled, and checks the formats that are proposed for them. */
import { Broker } from '../../src/library/broker.ts';
import { stringifyDataFormat } from '../../src/registry/records/plain/data-format.ts';
import { guessDataFormat } from '../../src/registry/records/plain/proposal.ts';
import { Checks } from '../checks.ts';
import { bytesIn, commandLines, judgeLines } from './programs.ts';

/** For each topic: its first record as `%k %s`, and the proposals for its keys and values. */
const EXPECTED: Readonly<Record<string, readonly [string, string]>> = {
  balances: ['1 -100', 'long double'],
  stock: ['1 -50', 'integer none'],
  tickets: ['93b885ad-fe0d-3089-8df6-34904fd59f71 9223372036854775807', 'none none'],
  'clicks-per-minute': ['{"key":"page-0","start":1767225600000} 0', 'time-window:text long'],
  visits: ['{"key":1,"start":1767225600000,"end":1767225600000} 1', 'session-window:long long'],
  'payments-dlt': ['customer-7 {"amount":-5}', 'none none'],
  'orders-msgpack': [
    'order-1 {"order_id":1,"customer":"Müller 0","status":"NEW","total":0.0,"created":{"$timestamp":"2026-01-01T00:00:00Z"}}',
    'none msgpack',
  ],
  'orders-gzip': ['order-1 {"order_id":1,"customer":"M\\u00fcller 0","status":"NEW","total":0.0}', 'none gzip:text'],
  'orders-protobuf': [
    'order-1 {"orderId":"1","customer":"Müller 0","status":"NEW","total":{"currencyCode":"EUR","minorUnits":"0"},' +
      '"lines":[{"articleName":"ball","count":2,"weight":0.1}],"createdAt":"2026-01-01T00:00:00Z","counters":{},"relatedIds":[]}',
    'none raw-protobuf',
  ],
  'orders-avro': [
    'order-1 {"order_id":1,"customer":"Müller 0","status":"NEW","total":0,"counts":[1,0],"counters":{},"token":"\\u0000ÿ","note":null}',
    'none none',
  ],
};

const checks = new Checks();
const broker = await Broker.start({ port: 0 });
const servers = broker.bootstrapServers;

async function foundIn(topic: string, key: string, value: string): Promise<readonly [string, string]> {
  const flags = ['--key-format', key, '--value-format', value, '--format', '%k %s\\n'];
  const [first = ''] = await commandLines(servers, ['consume', topic, ...flags]);
  const lines = await commandLines(servers, ['consume', topic, '--json', '--raw']);
  const proposals = (['key', 'value'] as const).map((part) => {
    const samples = lines.map((line) => bytesIn(line, part));
    const format = guessDataFormat(samples, part);
    return format === undefined ? 'none' : stringifyDataFormat(format);
  });
  return [first, proposals.join(' ')];
}

try {
  const filled: string[][] = [];
  for (const program of process.argv.slice(2))
    for (const line of await judgeLines(program, [servers])) filled.push(line.split(' '));
  for (const [topic, expected] of Object.entries(EXPECTED)) {
    const [, key = '', value = ''] = filled.find(([name]) => name === topic) ?? [];
    const found = (await foundIn(topic, key, value)).join('\n');
    checks.check(topic, found === expected.join('\n') ? undefined : `expected\n${expected.join('\n')}\nfound\n${found}`);
  }
} catch (error) {
  checks.broke('the examples', error);
}
await broker.stop();
checks.end();
