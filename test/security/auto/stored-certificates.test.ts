import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, statSync, unlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { loadOrCreateCertificates, type StoredCertificates } from '../../../src/security/auto/stored-certificates.ts';
import { NodeFiles } from '../../../src/world/node/node-files.ts';

const DAY_MS = 86_400_000;
const NOW = Date.UTC(2026, 11, 1);
const HOSTS = ['localhost', '127.0.0.1', '::1', 'my-host'];

describe('The stored certificates of --tls auto', () => {
  let folder = '';
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'blumfeld-tls-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  const startAt = (nowMs: number, hosts = HOSTS): Promise<StoredCertificates> =>
    loadOrCreateCertificates(new NodeFiles(), folder, hosts, nowMs);
  const refusal = (): Promise<string> =>
    startAt(NOW).then(
      () => 'started',
      (error: Error) => error.message,
    );
  const read = (name: string): string => readFileSync(join(folder, name), 'latin1');

  it('are created only once, and are readable only by their owner', async () => {
    const first = await startAt(NOW);
    const second = await startAt(NOW + 400 * DAY_MS);
    expect(second).to.deep.equal(first);
    for (const name of ['tls-ca.pem', 'tls-ca.key', 'tls-server.pem'])
      expect(statSync(join(folder, name)).mode & 0o777, name).to.equal(0o600);
    expect(read('tls-ca.pem')).to.equal(first.ca);
    expect(first.caFile).to.equal(join(folder, 'tls-ca.pem'));
  });

  it('are renewed with the same CA long before they expire, or if they lack a host name', async () => {
    const first = await startAt(NOW);
    const later = await startAt(NOW + 500 * DAY_MS);
    const named = await startAt(NOW + 500 * DAY_MS, [...HOSTS, 'kafka.example']);
    const [one, two, three] = [first, later, named].map(({ server }) => new X509Certificate(server.certificate));
    expect([later.ca, named.ca]).to.deep.equal([first.ca, first.ca]);
    expect(Date.parse(two?.validTo ?? '') - Date.parse(one?.validTo ?? '')).to.equal(500 * DAY_MS);
    expect([two, three].map((certificate) => certificate?.checkHost('kafka.example'))).to.deep.equal([
      undefined,
      'kafka.example',
    ]);
  });

  it('get a new CA if the old one has expired', async () => {
    const first = await startAt(NOW);
    expect((await startAt(NOW + 3649 * DAY_MS)).ca).to.equal(first.ca);
    const later = await startAt(NOW + 3651 * DAY_MS);
    expect(later.ca).to.not.equal(first.ca);
    expect(new X509Certificate(later.server.certificate).verify(new X509Certificate(later.ca).publicKey)).to.equal(true);
  });

  it('cause an error if a file is missing or invalid', async () => {
    await startAt(NOW);
    const key = read('tls-ca.key');
    const ca = join(folder, 'tls-ca.pem');
    const caKey = join(folder, 'tls-ca.key');
    unlinkSync(caKey);
    expect(await refusal()).to.equal(`${caKey} is missing: put it back, or remove ${ca} to get a new CA`);
    writeFileSync(caKey, 'no key');
    expect(await refusal()).to.match(/tls-ca\.pem cannot be used: .*; remove it and .*tls-ca\.key to get new ones/);
    writeFileSync(caKey, read('tls-server.pem'));
    expect(await refusal()).to.include(`${caKey} is not the key of ${ca}`);
    writeFileSync(caKey, key);
    await startAt(NOW);
  });

  it('are renewed if they lack an address, or if the CA is a new one', async () => {
    await startAt(NOW);
    const { server } = await startAt(NOW, [...HOSTS, '127.0.0.2']);
    expect(new X509Certificate(server.certificate).checkIP('127.0.0.2')).to.equal('127.0.0.2');

    unlinkSync(join(folder, 'tls-ca.pem'));
    expect(await refusal()).to.include('tls-ca.key to get a new CA');
    unlinkSync(join(folder, 'tls-ca.key'));
    expect((await startAt(NOW)).server).to.not.deep.equal(server);
  });
});
