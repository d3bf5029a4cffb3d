/** The versions of headers: today's, and those that the definitions of a later Apache Kafka release name. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect } from 'chai';
import { listFolder } from '../../packaging/folders.ts';
import { apisOf, headerOf, parseDefinition } from '../../protocol/release/definitions.ts';
import { differences } from '../../protocol/release/differences.ts';
import { schemaText } from '../../protocol/release/text.ts';
import { APIS, type ApiName } from '../../src/wire/generated/apis.ts';
import * as headerVersions from '../../src/wire/generated/header-versions.ts';
import { Reader } from '../../src/wire/reader.ts';
import { vectors } from '../support/protocol-data.ts';

const BOUNCE_KEY = 999;

/** Defines an API in Apache Kafka's notation. Its version 1 is the first flexible one. */
function defineBounce(requestHeaders?: object, responseHeaders?: object) {
  const common = { apiKey: BOUNCE_KEY, validVersions: '0-3', flexibleVersions: '1+', fields: [] };
  const definitions = [
    { ...common, type: 'request', name: 'BounceRequest', listeners: ['broker'], headerVersions: requestHeaders },
    { ...common, type: 'response', name: 'BounceResponse', headerVersions: responseHeaders },
  ];
  return { ...apisOf(definitions.map((definition) => parseDefinition(JSON.stringify(definition)))).get('Bounce') };
}

describe('The versions of headers', () => {
  it("are those of Apache Kafka's golden frames", () => {
    const rows = vectors<{ name: string; type: string; version: number; header: number }>('frames.jsonl');
    expect(rows.length).to.be.greaterThan(300);

    for (const { name, type, version, header } of rows) {
      const { key } = APIS[(name.charAt(0).toLowerCase() + name.slice(1)) as ApiName];
      const lookUp = type === 'request' ? headerVersions.getRequestHeaderVersion : headerVersions.getResponseHeaderVersion;
      expect(lookUp(key, version), `${name} ${type} ${version}`).to.equal(header);
    }
  });

  it('are reported when a release names them', () => {
    expect(differences(defineBounce(), defineBounce({ '0-2': '2', '3+': '3' }))).to.deep.equal([
      'request.headerVersions: new, {"0-2":2,"3+":3}',
    ]);
  });
});

describe('The generator with headerVersions', function () {
  this.timeout(60_000);
  let checkout: string;

  beforeEach(() => {
    checkout = mkdtempSync(join(tmpdir(), 'blumfeld-headers-'));
    cpSync('protocol', join(checkout, 'protocol'), { recursive: true });
    writeFileSync(join(checkout, 'package.json'), '{ "type": "module" }');
    for (const path of [
      'src/wire/uuid.ts',
      ...listFolder('build').flatMap((name) => (name.endsWith('.wasm') ? `build/${name}` : [])),
    ]) {
      cpSync(path, join(checkout, path));
    }
  });
  afterEach(() => rmSync(checkout, { recursive: true }));

  const generateWith = (bounce: Record<string, unknown>) => {
    writeFileSync(join(checkout, 'protocol/api/bounce.json'), schemaText(bounce));
    return spawnSync(process.execPath, [resolve('build/generate.mjs')], { cwd: checkout, encoding: 'utf8' });
  };
  const importGenerated = (name: string): Promise<unknown> =>
    import(pathToFileURL(join(checkout, 'src/wire/generated', name)).href);

  it('needs only data for version 3 of the request header', async () => {
    const path = join(checkout, 'protocol/request-header.json');
    const header = JSON.parse(readFileSync(path, 'utf8')) as { fields: object[] };
    const instanceId = { name: 'ClientInstanceId', type: 'uuid', versions: '3+', taggedVersions: '3+', tag: 0 };
    const added = headerOf({ name: 'RequestHeader', type: 'header', validVersions: '1-3', fields: [instanceId] });
    writeFileSync(path, schemaText({ ...header, versions: added.versions, fields: [...header.fields, ...added.fields] }));

    const { stderr } = generateWith(defineBounce({ '0': '1', '1': '2', '2+': '3' }, { '0-1': '0', '2+': '1' }));
    expect(stderr).to.equal('');

    const generated = (await importGenerated('header-versions.ts')) as typeof headerVersions;
    const versions = [0, 1, 2, 3];
    expect(versions.map((version) => generated.getRequestHeaderVersion(BOUNCE_KEY, version))).to.deep.equal([1, 2, 3, 3]);
    expect(versions.map((version) => generated.getResponseHeaderVersion(BOUNCE_KEY, version))).to.deep.equal([0, 0, 1, 1]);

    const codec = (await importGenerated('request-header.ts')) as { readRequestHeader(reader: Reader, version: number): object };
    // The key, the version, the correlation id, the client id, and one tagged field of 16 bytes.
    const bytes = Buffer.from(`03e7 0002 00000007 000161 01 0010 ${'00'.repeat(15)}01`.replaceAll(' ', ''), 'hex');
    expect(codec.readRequestHeader(new Reader(bytes), 3)).to.include({
      clientId: 'a',
      clientInstanceId: 'AAAAAAAAAAAAAAAAAAAAAQ',
    });
  });

  for (const [fault, requestHeaders, message] of [
    ['a gap', { '0': '1', '2+': '2' }, 'have no gap'],
    ['a last range that ends', { '0': '1', '1-3': '2' }, 'end with a range'],
    ['a header without a schema', { '0': '1', '1+': '9' }, 'name version 9 of the header'],
  ] as const) {
    it(`refuses ${fault}`, () => {
      const { status, stderr } = generateWith(defineBounce(requestHeaders));
      expect(status).to.equal(1);
      expect(/^Error: .*/m.exec(stderr)?.[0])
        .to.include('BounceRequest')
        .and.include(message);
    });
  }
});
