import { expect } from 'chai';
import { formatClientSettings } from '../../src/cli/start/client-settings.ts';
import { SecurityProtocol } from '../../src/wire/security-protocol.ts';

const { SSL, SASL_SSL } = SecurityProtocol;
const BROKER = { bootstrapServers: 'a:1,b:2,c:3', securityProtocol: SSL, caFile: 'ca.pem', users: [] };

const formatFor = (secondProtocol: SecurityProtocol): string =>
  formatClientSettings({
    ...BROKER,
    listeners: [
      { name: 'ONE', securityProtocol: SSL },
      { name: 'TWO', securityProtocol: secondProtocol },
      { name: 'THREE', securityProtocol: SSL },
      { name: 'FOR_CONTAINERS', securityProtocol: SSL },
    ],
  });

describe('The printed client settings', () => {
  it('escape the characters that Java would misread in a properties file', () => {
    const text = formatClientSettings({ ...BROKER, securityProtocol: SASL_SSL, caFile: 'C:\\jürgen\\ca.pem', users: ['zoë'] });
    expect(text).to.include('\nssl.truststore.location=C:\\\\j\\u00fcrgen\\\\ca.pem\n').and.include('username="zo\\u00eb"');
    expect(text).to.include('\nssl.ca.location=C:\\jürgen\\ca.pem\n');
  });

  it('use PLAIN if a name is beyond ASCII, which SCRAM refuses', () => {
    const format = (...users: string[]) => formatClientSettings({ ...BROKER, securityProtocol: SASL_SSL, users });
    for (const text of [format('jürgen'), format('alice', 'jürgen')]) {
      expect(text).to.include('sasl.mechanism=PLAIN\nsasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule ');
      expect(text).not.to.match(/scram/i);
    }
    expect(format('alice')).not.to.match(/plain/i);
  });

  it('say which listeners they fit, and list only their addresses', () => {
    const text = formatFor(SASL_SSL);
    expect(text).to.match(/^Clients trust ca.pem:\n/);
    expect(text).to.include('\n# These settings are for listeners ONE, THREE. Listener TWO on b:2 uses SASL_SSL.\n');
    expect(text).to.include('\nbootstrap.servers=a:1,c:3\nsecurity.protocol=SSL\n').and.include("brokers: ['a:1', 'c:3']");
  });

  it('name no listener if all use the same protocol', () => {
    expect(formatFor(SSL)).to.match(/^Clients trust ca.pem:\n\n# Java .*\nbootstrap.servers=a:1,b:2,c:3\n/);
  });
});
