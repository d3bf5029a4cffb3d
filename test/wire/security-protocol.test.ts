import { expect } from 'chai';
import { SecurityProtocol, usesSasl, usesTls } from '../../src/wire/security-protocol.ts';

describe('security protocols', () => {
  it('use TLS and SASL as their names say', () => {
    for (const [name, protocol] of Object.entries(SecurityProtocol))
      expect([usesTls(protocol), usesSasl(protocol)], name).to.deep.equal([name.endsWith('SSL'), name.startsWith('SASL')]);
  });
});
