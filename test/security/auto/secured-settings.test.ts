import { expect } from 'chai';
import { buildSecurityOverrides } from '../../../src/security/auto/secured-settings.ts';

const certificates = { ca: 'CA', caFile: 'tls-ca.pem', server: { certificate: 'CERTIFICATE', key: 'KEY' } };
const none = new Map<string, string>();
const alice = new Map([['alice', 'secret']]);

const secured = (given: Record<string, string>, tls = true, users: ReadonlyMap<string, string> = alice): Record<string, string> =>
  Object.fromEntries(
    buildSecurityOverrides(new Map(Object.entries(given)), { certificates: tls ? certificates : undefined, users }),
  );

describe('The settings of --tls auto and --user', () => {
  it("are converted to Apache Kafka's own configs", () => {
    const jaas = 'required "user_alice"="secret";';
    expect(secured({ listeners: 'PLAINTEXT://127.0.0.1:9092' })).to.deep.equal({
      listeners: 'SASL_SSL://127.0.0.1:9092',
      'listener.name.sasl_ssl.ssl.keystore.type': 'PEM',
      'listener.name.sasl_ssl.ssl.keystore.certificate.chain': 'CERTIFICATE',
      'listener.name.sasl_ssl.ssl.keystore.key': 'KEY',
      'listener.name.sasl_ssl.ssl.truststore.type': 'PEM',
      'listener.name.sasl_ssl.ssl.truststore.certificates': 'CA',
      'listener.name.sasl_ssl.sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
      'listener.name.sasl_ssl.plain.sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule ${jaas}`,
      'listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config': `org.apache.kafka.common.security.scram.ScramLoginModule ${jaas}`,
      'listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config': `org.apache.kafka.common.security.scram.ScramLoginModule ${jaas}`,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
    });
  });

  it('may enable TLS without users, and users without TLS', () => {
    const given = { listeners: 'PLAINTEXT://:9092' };
    expect(secured(given, true, none)['listeners']).to.equal('SSL://:9092');
    expect(secured(given, true, none)).to.not.have.property('authorizer.class.name');
    expect(secured(given, false)['listeners']).to.equal('SASL_PLAINTEXT://:9092');
    expect(Object.keys(secured(given, false)).filter((name) => name.includes('.ssl.'))).to.deep.equal([]);
  });

  it('keep listener names, the controller listener and all other settings of a file', () => {
    const result = secured({
      listeners: 'PLAINTEXT://:29092, PLAINTEXT_HOST://:9092,CONTROLLER://:9093',
      'advertised.listeners': 'PLAINTEXT://kafka:29092,PLAINTEXT_HOST://localhost:9092',
      'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT',
      'inter.broker.listener.name': 'PLAINTEXT',
      'listener.name.plaintext.max.connections': '7',
      'authorizer.class.name': 'Mine',
    });
    expect(result).to.include({
      listeners: 'SASL_SSL://:29092, PLAINTEXT_HOST://:9092,CONTROLLER://:9093',
      'advertised.listeners': 'SASL_SSL://kafka:29092,PLAINTEXT_HOST://localhost:9092',
      'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:SASL_SSL,SASL_SSL:SASL_SSL',
      'inter.broker.listener.name': 'SASL_SSL',
      'listener.name.sasl_ssl.max.connections': '7',
      'listener.name.plaintext_host.ssl.keystore.key': 'KEY',
    });
    expect(result).to.not.have.property('authorizer.class.name');
  });

  it('add users to a listener with TLS, and are rejected if the file already configures the same', () => {
    const withSsl = { listeners: 'SSL://:9092', 'security.inter.broker.protocol': 'SSL', 'ssl.keystore.location': 'a.jks' };
    expect(secured(withSsl, false)).to.include({ listeners: 'SASL_SSL://:9092', 'security.inter.broker.protocol': 'SASL_SSL' });
    expect(() => secured(withSsl)).to.throw('listener SSL (SSL) has its own; leave out --tls auto');
    expect(() => secured({ listeners: 'SASL_PLAINTEXT://:9092' }, false)).to.throw(
      '--user adds SASL to listeners, and listener SASL_PLAINTEXT (SASL_PLAINTEXT) already uses it; ' +
        "leave out --user and add the users to the listener's own settings, or declare it as PLAINTEXT",
    );
  });

  it('do not claim that a listener with TLS has a certificate that it lacks', () => {
    expect(() => secured({ listeners: 'SSL://:9092', 'listener.name.other.ssl.keystore.key': 'KEY' })).to.throw(
      '--tls auto adds TLS to listeners, and listener SSL (SSL) already uses it, but has no certificate; ' +
        'declare it as PLAINTEXT, or leave out --tls auto and set ssl.keystore.location',
    );
    expect(() => secured({ listeners: 'SASL_SSL://:9092' }, true, none)).to.throw('declare it as SASL_PLAINTEXT, or');
    expect(() => secured({ listeners: 'SSL://:9092', 'listener.name.ssl.ssl.keystore.key': 'KEY' })).to.throw('has its own');
  });

  for (const store of ['keystore', 'truststore']) {
    for (const prefix of ['', 'listener.name.plaintext.', 'listener.name.sasl_ssl.']) {
      const setting = `${prefix}ssl.${store}.location`;
      it(`are refused beside ${setting}, which the message names`, () => {
        const given = { listeners: 'PLAINTEXT://:9092', [setting]: 'own.p12' };
        expect(() => secured(given)).to.throw(`and ${setting} is set, too; remove that setting, or leave out --tls auto`);
        expect(secured(given, false)).to.include({ listeners: 'SASL_PLAINTEXT://:9092' });
      });
    }
  }

  it("accept the stores of the controller's listener", () => {
    const given = { listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093', 'listener.name.controller.ssl.truststore.location': 'a' };
    expect(secured(given)).to.include({ 'listener.name.sasl_ssl.ssl.truststore.certificates': 'CA' });
  });

  it('quote names and passwords with special characters', () => {
    const odd = secured({ listeners: 'PLAINTEXT://:9092' }, false, new Map([['a b@c', 'x"y\\z\n;']]));
    expect(odd['listener.name.sasl_plaintext.plain.sasl.jaas.config']).to.equal(
      'org.apache.kafka.common.security.plain.PlainLoginModule required "user_a b@c"="x\\"y\\\\z\\n;";',
    );
  });

  it('weaken nothing that the file has configured', () => {
    const withTls = secured({ listeners: 'SASL_PLAINTEXT://:9092' }, true, none);
    expect(withTls['listeners']).to.equal('SASL_SSL://:9092');
    expect(Object.keys(withTls).filter((name) => name.includes('.sasl.'))).to.deep.equal([]);

    const closed = secured({ listeners: 'PLAINTEXT://:9092', 'allow.everyone.if.no.acl.found': 'false' });
    expect(closed).to.not.have.property('allow.everyone.if.no.acl.found');
  });

  it('keep the demand for a certificate when a listener gets SASL_SSL', () => {
    const OWN = 'listener.name.sasl_ssl.ssl.client.auth';
    const required = { 'ssl.client.auth': 'required' };
    const withSsl = { ...required, listeners: 'SSL://:9092' };

    expect(secured(withSsl, false)).to.include({ [OWN]: 'required' });
    expect(secured({ ...withSsl, [OWN]: 'none' }, false)).to.include({ [OWN]: 'required' });
    expect(secured({ ...required, listeners: 'PLAINTEXT://:9092' })).to.include({ [OWN]: 'required' });
    expect(secured({ ...required, listeners: 'SASL_PLAINTEXT://:9092' }, true, none)).to.include({ [OWN]: 'required' });
    expect(secured({ listeners: 'PLAINTEXT://:9092', 'listener.name.ssl.ssl.client.auth': 'required' })).to.include({
      [OWN]: 'required',
    });
    expect(secured({ ...required, listeners: 'IN://:9092', 'listener.security.protocol.map': 'IN:SSL' }, false)).to.include({
      'listener.name.in.ssl.client.auth': 'required',
    });
  });

  it('demand no certificate on a listener whose own setting demands none', () => {
    const OWN = 'listener.name.sasl_ssl.ssl.client.auth';
    const required = { 'ssl.client.auth': 'required' };

    expect(secured({ ...required, listeners: 'SSL://:9092', 'listener.name.ssl.ssl.client.auth': 'none' }, false)).to.include({
      [OWN]: 'none',
    });
    expect(secured({ ...required, listeners: 'PLAINTEXT://:9092', [OWN]: 'none' })[OWN]).to.not.equal('required');
  });

  it('leave a listener with an unknown protocol to the validation of the settings', () => {
    expect(secured({ listeners: 'OTHER://:9092' }, true, none)).to.deep.equal({ listeners: 'OTHER://:9092' });
  });

  it('do not repeat the settings of a listener that keeps its name', () => {
    const given = {
      listeners: 'OWN://:9092',
      'listener.security.protocol.map': 'OWN:PLAINTEXT',
      'listener.name.own.ssl.keystore.type': 'JKS',
    };
    expect(secured(given)).to.include({ 'listener.name.own.ssl.keystore.type': 'PEM' });
  });
});
