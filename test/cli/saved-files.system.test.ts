/** Each form in which people save a file gives the records of the clean file, or a message that names the cause. */
import { Readable } from 'node:stream';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { parseJsonRecord } from '../../src/library/records/record-json.ts';
import {
  splitLinesLikeJava,
  decodeUtf8Line,
  requireValidTextLine,
  TextLineSplitter,
} from '../../src/library/records/record-lines.ts';
import { detectEncodingIssues } from '../../src/cli/client/encoding-issues.ts';
import { runClient } from '../support/client-command.ts';

const LF = Buffer.from('\n');
const crlf = (text: string): string => text.replaceAll('\n', '\r\n');
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

/** `cause`: what a message about the form contains. */
const FORMS: Readonly<Record<string, readonly [save: (text: string) => Buffer | string, cause?: RegExp]>> = {
  clean: [(text) => text],
  'no last line end': [(text) => text.trimEnd()],
  CRLF: [crlf, /CR/],
  CR: [(text) => text.replaceAll('\n', '\r'), /CR/],
  'a byte-order mark': [(text) => `\ufeff${text}`, /byte-order mark/],
  'joined files with marks': [(text) => text.replace('\n', '\n\ufeff'), /byte-order mark/],
  "PowerShell's >": [(text) => utf16(`\ufeff${crlf(text)}`), /UTF-16/],
  "PowerShell's >> after UTF-8": [
    (text) => Buffer.concat(text.split(/(?<=\n)/).map((line, i) => (i === 0 ? Buffer.from(line) : utf16(crlf(line))))),
    /UTF-16/,
  ],
  'UTF-16 without a mark': [utf16, /UTF-16 without a byte-order mark/],
  'big-endian UTF-16': [(text) => utf16(`\ufeff${text}`).swap16(), /UTF-16/],
  'Windows-1252': [(text) => Buffer.from(text, 'latin1'), /not (?:valid )?UTF-8/],
};
const UNREADABLE = ["PowerShell's >> after UTF-8", 'UTF-16 without a mark', 'Windows-1252'];

const chunksOf = (file: Buffer | string, size = Infinity): AsyncIterable<Buffer> => {
  const bytes = Buffer.from(file);
  const step = Math.min(size, bytes.length);
  return Readable.from(
    Array.from({ length: Math.ceil(bytes.length / step) }, (_unused, i) => bytes.subarray(i * step, (i + 1) * step)),
  );
};
const all = async <T>(items: AsyncIterable<T>): Promise<T[]> => (await Readable.from(items).toArray()) as T[];

/** Returns the texts, or the message of the error. */
const textsOf = (lines: AsyncIterable<Buffer[]>, read: (line: Buffer) => unknown): Promise<string[] | string> =>
  all(lines)
    .then((groups) => groups.flat().map((line) => String(read(line))))
    .catch((error: Error) => error.message);

async function problemsIn(input: AsyncIterable<Buffer>, delimiter = LF): Promise<string[]> {
  const problems: string[] = [];
  await all(detectEncodingIssues(input, delimiter, ({ problem }) => problems.push(problem)));
  return problems;
}

describe('a saved file', () => {
  const LINES = ['one:Zürich', 'two:Genève', 'three:'];
  const TEXT = LINES.map((line) => `${line}\n`).join('');
  const JSON_LINES = LINES.map((value) => `${JSON.stringify({ value })}\n`).join('');

  for (const [name, [save, cause]] of Object.entries(FORMS))
    it(`gives the clean records or names the cause: ${name}`, async () => {
      const problems = await problemsIn(chunksOf(save(TEXT)));
      expect(problems).to.have.lengthOf(cause === undefined ? 0 : 1);
      if (cause !== undefined) expect(problems[0]).to.match(cause);
      for (const size of [1, 3, Infinity]) {
        const texts = await textsOf(
          new TextLineSplitter('The input', LF, 'text').readStream(chunksOf(save(TEXT), size)),
          requireValidTextLine,
        );
        if (UNREADABLE.includes(name))
          expect(texts)
            .to.be.a('string')
            .and.match(cause as RegExp);
        else expect(texts).to.deep.equal(LINES);
        const lines = new TextLineSplitter('The input').readStream(chunksOf(save(JSON_LINES), size));
        const values = await textsOf(lines, (line) => parseJsonRecord(decodeUtf8Line(line), {}, expect.fail).value);
        if ([...UNREADABLE, 'CR'].includes(name))
          expect(values)
            .to.be.a('string')
            .and.match(cause as RegExp);
        else expect(values).to.deep.equal(LINES);
      }
    });

  it('has no records if it has only a byte-order mark', async () => {
    expect(await all(new TextLineSplitter('The input', LF, 'text').readStream(chunksOf(utf16('\ufeff'))))).to.deep.equal([]);
  });

  it('gets no warning for binary data, a delimiter with CR or NUL, or a character in two chunks', async () => {
    expect(await problemsIn(chunksOf(Buffer.from([0, 0, 0, 0, 1, 0xff, 0x0d, 0x0a])))).to.deep.equal([]);
    expect(await problemsIn(chunksOf(crlf(TEXT)), Buffer.from('\r\n'))).to.deep.equal([]);
    expect(await problemsIn(chunksOf('a\0b\0c\0d\0'), Buffer.from('\0'))).to.deep.equal([]);
    expect(await problemsIn(chunksOf(TEXT, 1))).to.deep.equal([]);
  });

  it("has the lines that Java's reader finds, in kafka-console-producer", async () => {
    for (const size of [1, Infinity])
      expect(await textsOf(splitLinesLikeJava(chunksOf('a\r\nb\rc\n\r\r\nd\r', size)), String)).to.deep.equal([
        'a',
        'b',
        'c',
        '',
        '',
        'd',
      ]);
  });
});

describe('a line of JSON', () => {
  const read = (line: string) => {
    const warnings: string[] = [];
    const { key, value, headers } = parseJsonRecord(line, {}, (warning) => warnings.push(warning));
    return { texts: [key, value, ...headers.flat()].map(String), warnings };
  };

  it('may have any JSON as key, value or header, with all digits', () => {
    expect(read('{"key":9007199254740993, "value":{"total": 1.50,"2":[true]},"headers":{"try":2}}')).to.deep.equal({
      texts: ['9007199254740993', '{"total":1.50,"2":[true]}', 'try', '2'],
      warnings: [],
    });
    expect(read('{"key":{"base64":"YQ=="},"value":[],"headers":[["a",{"b":1}]]}').texts).to.deep.equal([
      'a',
      '[]',
      'a',
      '{"b":1}',
    ]);
  });

  it('gets a warning for a misspelt "base64"', () => {
    expect(read('{"value":{"Base64":"YQ=="}}').warnings.join()).to.include('did you mean "base64"?');
  });

  for (const [line, error] of [
    ['{', 'write each record in one line'],
    ['{"value":"a"},', 'remove the last comma'],
    ['// orders', 'remove comments'],
    ['[{"value":"a"}]', 'without an array'],
    ['{"value":{"a":1,"a":2}}', 'has the member "a" twice'],
    ['{"value":{"base64":5}}', 'not valid base64'],
    ['{"Key":"a","value":"b"}', 'has the unknown member "Key"; did you mean "key"?'],
    ['{"value":"b","decoded":{"Value":1}}', 'unknown member "Value" in "decoded"'],
    ['{"value":{"base64":"YQ==","name":"a.txt"}}', 'has a value with other members beside "base64"'],
    ['{"value":"b","headers":"a=1"}', 'has headers that are neither'],
  ] as const)
    it(`is refused: ${line}`, () => {
      expect(() => read(line)).to.throw(error);
    });
});

describe('the commands that read records', function () {
  this.timeout(60_000);
  let broker: Broker;

  before(async () => {
    const topics = { bytes: 1, text: 1, tool: 1, other: 1, shelves: 1, payments: 1 };
    broker = await Broker.start({ port: 0, schemaRegistry: true, topics });
    for (const [subject, name] of Object.entries({ 'shelves-value': 'shelf', 'payments-value': 'cents' })) {
      const schema = JSON.stringify({ type: 'record', name, fields: [{ name, type: 'int' }] });
      await fetch(`${broker.schemaRegistryUrl}/subjects/${subject}/versions`, {
        method: 'POST',
        body: JSON.stringify({ schema }),
      });
    }
  });

  after(() => broker.stop());

  const run = async (args: string, input: Buffer | string): Promise<string> => {
    const { code, stderr } = await runClient(broker.bootstrapServers, args.split(' '), input);
    return `${code} ${stderr}`;
  };
  const valuesIn = async (topic: string) => (await broker.messages(topic)).map(({ value }) => value);

  it('keep the bytes of a file from Windows with one warning, and read it as text with --text', async () => {
    expect(await run('produce bytes', '\ufeffa\r\nb\r\n')).to.match(/^0 blumfeld: .*byte-order mark.* CR .*--text.*\n$/);
    expect(await run('produce bytes --raw', 'c\r\n')).to.equal('0 ');
    expect(await valuesIn('bytes')).to.deep.equal(['\ufeffa\r', 'b\r', 'c\r']);
    expect(await run('produce text --text', utf16('\ufeffa\r\n\r\nü\r\n'))).to.match(/^0 blumfeld: Line 2 is empty.*\n$/);
    expect(await valuesIn('text')).to.deep.equal(['a', '', 'ü']);
    const tool = `kafka-console-producer --bootstrap-server ${broker.bootstrapServers} --topic tool`;
    expect(await run(tool, '\ufeffa\r\nb\rc')).to.match(/^0 Warning: .*byte-order mark.*\n$/);
    expect(await valuesIn('tool')).to.deep.equal(['\ufeffa', 'b', 'c']);
  });

  it('name JSON that has several lines', async () => {
    const pretty = '{\n  "cents": 1\n}\n';
    expect(await run('produce payments', pretty))
      .to.match(/^1 .*write each record in one line/)
      .and.not.include('--raw');
    expect(await run('produce other', pretty)).to.match(/^0 .*write each record in one line/);
  });

  it('refuse the schema ids of another cluster unless --raw is given, and encode `decoded` with --from-decoded', async () => {
    const decoded = { value: { cents: 7 } };
    const prefixed = JSON.stringify({ value: { base64: 'AAAAAAEO' }, decoded });
    const inHeader = JSON.stringify({ value: '\u000e', headers: [['__value_schema_id', { base64: 'AAAAAAE=' }]], decoded });
    const lines = `${prefixed}\n${inHeader}\n`;
    for (const line of [prefixed, inHeader])
      expect(await run('produce payments --json', line)).to.match(/^1 blumfeld: Line 1 .*schema 1.*--from-decoded.*\n$/);
    expect(await run('produce payments --json --raw', lines)).to.equal('0 ');
    expect(await run('produce other --json', prefixed.replace('AAAAAAEO', 'AAAAAAkO'))).to.match(/^1 .*schema 9.*does not have/);
    expect(await run('produce payments --json --from-decoded', `${lines}{"value":{"cents":7}}`)).to.equal('0 ');
    const stored = await broker.messages('payments', { decoded: true });
    expect(stored.map((one) => JSON.stringify(one.decoded?.value))).to.deep.equal([
      ...Array.from({ length: 2 }, () => '{"shelf":7}'),
      ...Array.from({ length: 3 }, () => '{"cents":7}'),
    ]);
  });
});
