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
  ] as const) {
    it(`is ${expected} for ${JSON.stringify(testCase)}`, () => expect(find(testCase)).to.equal(expected));
  }

  it('is refused by the name of its config, and without its secret', () => {
    expect(() => find({ file: { 'schema.registry.url': 'https://KEY:100%@cloud' } })).to.throw(
      /^schema\.registry\.url \(FILE\) takes an address (?!.*100).*%25/,
    );
    expect(() => find({ file: { ...CLOUD, 'basic.auth.credentials.source': 'SASL_INHERIT' } })).to.throw('write USER_INFO');
  });
});
