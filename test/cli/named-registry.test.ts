import { expect } from 'chai';
import { findNamedRegistry } from '../../src/cli/client/named-registry.ts';
import { fromFlag, fromVariable } from '../../src/cli/client/origin.ts';

const LOGIN = { 'basic.auth.user.info': 'KEY:secret' };
const CLOUD = { 'schema.registry.url': 'https://cloud,https://cloud-2', ...LOGIN };

interface Case {
  readonly file: Readonly<Record<string, string>>;
  readonly isFileOfVariable?: boolean;
  readonly flag?: string;
  readonly variable?: string;
}

function find({ file, isFileOfVariable = false, flag, variable }: Case) {
  const origin = { kind: isFileOfVariable ? 'variable' : 'file', name: 'FILE' } as const;
  const { client } =
    findNamedRegistry({
      flag: fromFlag('--schema-registry', flag),
      file: { properties: new Map(Object.entries(file)), sourceName: 'FILE', origin },
      variable: fromVariable('URL', { URL: variable }),
    }) ?? {};
  return `${client?.address} ${client?.hasLogin ? 'with' : 'without'} a login`;
}

describe("the registry of a client's file", () => {
  for (const [testCase, expected] of [
    [{ file: CLOUD, variable: 'https://other' }, 'https://cloud with a login'],
    [{ file: CLOUD, flag: 'https://cloud/' }, 'https://cloud with a login'],
    [{ file: CLOUD, flag: 'https://other' }, 'https://other without a login'],
    [{ file: LOGIN, flag: 'https://other' }, 'https://other with a login'],
    [{ file: LOGIN, flag: 'https://other', isFileOfVariable: true }, 'https://other without a login'],
    [{ file: LOGIN, variable: 'https://other' }, 'https://other without a login'],
    [{ file: { 'schema.registry.url': 'https://cloud' }, variable: 'https://a:b@cloud' }, 'https://cloud with a login'],
    [{ file: { 'schema.registry.url': 'https://cloud' }, variable: 'https://a:b@other' }, 'https://cloud without a login'],
    [{ file: { ...LOGIN, 'schema.registry.url': '8081' } }, 'http://localhost:8081 with a login'],
    [{ file: { ...CLOUD, 'basic.auth.credentials.source': 'url' } }, 'https://cloud without a login'],
    [{ file: { ...CLOUD, 'ssl.truststore.location': 'missing-ca-of-brokers' } }, 'https://cloud with a login'],
    [{ file: { ...CLOUD, 'schema.registry.ssl.keystore.location': 'missing-key' } }, 'https://cloud with a login'],
    [{ file: LOGIN }, 'undefined without a login'],
    [{ file: CLOUD, flag: '' }, 'undefined without a login'],
  ] as const) {
    it(`is ${expected} for ${JSON.stringify(testCase)}`, () => expect(find(testCase)).to.equal(expected));
  }

  it('comes from the file, although a variable names another one', () => {
    const file = {
      properties: new Map(Object.entries(CLOUD)),
      sourceName: 'FILE',
      origin: { kind: 'file', name: 'FILE' } as const,
    };
    expect(findNamedRegistry({ file, variable: fromVariable('URL', { URL: 'https://other' }) })?.origin).to.equal(file.origin);
  });

  it('reads its own trust store, and not for another registry', () => {
    const file = { ...CLOUD, 'schema.registry.ssl.truststore.location': 'missing-ca' };
    expect(() => find({ file })).to.throw('missing-ca');
    expect(find({ file, flag: 'https://other' })).to.equal('https://other without a login');
  });

  it('is refused by the name of its flag or variable', () => {
    expect(() => find({ file: CLOUD, flag: 'localhost:8081' })).to.throw(/^--schema-registry takes/);
    expect(() => find({ file: {}, variable: 'ftp://cloud' })).to.throw(/^URL takes/);
  });

  it('is refused by the name of its config, and without its secret', () => {
    expect(() => find({ file: { 'schema.registry.url': 'https://KEY:100%@cloud' } })).to.throw(
      /^schema\.registry\.url \(FILE\) takes an address (?!.*100).*%25/,
    );
    expect(() => find({ file: { ...CLOUD, 'basic.auth.credentials.source': 'SASL_INHERIT' } })).to.throw('write USER_INFO');
  });
});
