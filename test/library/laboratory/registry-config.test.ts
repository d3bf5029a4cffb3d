/** A schema registry with TLS, whose certificate is signed by a private CA. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { Cluster } from '../../../src/library/cluster.ts';
import { parseStartWords } from '../../support/described-start.ts';
import { createCertificate } from '../../../src/security/auto/certificates.ts';
import { controlOf } from '../../support/control.ts';
import { startRegistry, type TestRegistry } from '../../support/schema-registry.ts';

const DAY_MS = 86_400_000;
const validity = { notBeforeMs: Date.now() - DAY_MS, notAfterMs: Date.now() + DAY_MS };

describe('A schema registry with TLS', () => {
  let registry: TestRegistry;
  let folder: string;
  let schemaRegistry: string;
  let schemaRegistryCa: string;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-registry-'));
    schemaRegistryCa = join(folder, 'ca.pem');
    const ca = createCertificate({ ...validity, subject: [{ CN: 'Registry CA' }], isAuthority: true });
    const identity = createCertificate({ ...validity, subject: [{ CN: 'registry' }], hosts: ['localhost'], issuer: ca });
    writeFileSync(schemaRegistryCa, ca.certificate);
    registry = await startRegistry({ '/schemas/ids/1': { schema: '"string"' } }, 'alice:se:cret', identity);
    schemaRegistry = `https://alice:se%3Acret@localhost:${registry.port}`;
  });
  after(async () => {
    await registry.stop();
    rmSync(folder, { recursive: true });
  });

  const expected = { id: 1, schemaType: 'AVRO', schema: '"string"', references: [] };

  it('is accessible to a broker that trusts its CA, but not to any other broker', async () => {
    await using broker = await Broker.start({ port: 0, control: { schemaRegistry, schemaRegistryCa } });
    expect(await controlOf(() => broker).ask('GET', 'schemas/1')).to.deep.equal(expected);
    const asked = registry.asked.length;
    await using stranger = await Broker.start({ port: 0, control: { schemaRegistry } });
    expect(await controlOf(() => stranger).refused('GET', 'schemas/1'))
      .to.match(/^503 the certificate of .*localhost.* is not trusted .*--schema-registry-ca/)
      .and.not.include('cret');
    expect(registry.asked.length).to.equal(asked);
  });

  it('is accessible to a cluster', async () => {
    await using cluster = await Cluster.start({ brokers: 1, control: { schemaRegistry, schemaRegistryCa } });
    expect(await controlOf(() => cluster).ask('GET', 'schemas/1')).to.deep.equal(expected);
  });

  it('can be configured by flags and by environment variables', () => {
    const named = ['--schema-registry', schemaRegistry, '--schema-registry-ca', schemaRegistryCa];
    const variables = { BLUMFELD_SCHEMA_REGISTRY: schemaRegistry, BLUMFELD_SCHEMA_REGISTRY_CA: schemaRegistryCa };
    expect(parseStartWords(named).control).to.include({ schemaRegistry, schemaRegistryCa });
    expect(parseStartWords([], variables).control).to.include({ schemaRegistry, schemaRegistryCa });
  });

  const WRONG: readonly (readonly [string, () => object, string])[] = [
    ['no address', () => ({ schemaRegistry: 'localhost:8081' }), 'schemaRegistry of control takes an address such as http'],
    ['a broken password', () => ({ schemaRegistry: 'http://alice:%zz@localhost' }), 'schemaRegistry of control takes an address'],
    ['no file', () => ({ schemaRegistry, schemaRegistryCa: join(folder, 'none.pem') }), 'cannot be read'],
    [
      'a file without certificates',
      () => ({ schemaRegistry, schemaRegistryCa: import.meta.filename }),
      'contains no certificate in PEM',
    ],
    ['a CA without TLS', () => ({ schemaRegistry: 'http://localhost', schemaRegistryCa }), 'has no effect'],
  ];
  for (const [name, control, message] of WRONG)
    it(`causes an error before startup if the configuration has ${name}`, async () => {
      const outcome = await Broker.start({ port: 0, control: control() }).catch((error: unknown) => error);
      if (outcome instanceof Broker) await outcome.stop();
      expect(outcome).to.have.property('name', 'SettingsError');
      expect(outcome).to.have.property('message').that.includes(message).and.not.includes('%zz');
    });
});
