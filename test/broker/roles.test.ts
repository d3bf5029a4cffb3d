/** The listeners that the roles of a node allow. */
import { expect } from 'chai';
import { parseListenerConfigs } from '../../src/server/listener-config.ts';
import { findUnusedListenerWarnings, parseQuorumVoters } from '../../src/broker/roles.ts';
import { Settings } from '../../src/broker/settings/settings.ts';

function warningsOf(roles: string): readonly string[] {
  const values = new Map([
    ['process.roles', roles],
    ['listeners', 'PLAINTEXT://:9092,CONTROLLER://:9093'],
  ]);
  const settings = new Settings([{ origin: 'server.properties', values }], { kafkaDefaults: true });
  return findUnusedListenerWarnings(settings, parseListenerConfigs(settings));
}

describe('A node with both kinds of listeners', () => {
  it('names the listener with which Apache Kafka would not start', () => {
    expect(warningsOf('broker').join()).to.match(/^process\.roles=broker has no use for the listener CONTROLLER, [^,]*$/);
    expect(warningsOf('controller').join()).to.match(/^process\.roles=controller has no use for the listener PLAINTEXT, [^,]*$/);
    expect(warningsOf('broker,controller')).to.deep.equal([]);
  });
});

describe('controller.quorum.voters', () => {
  it("takes Java's syntax of an address", () => {
    const values = new Map([['controller.quorum.voters', '1@:1, 2@CONTROLLER://b:2,3@[::1]:3,4@::1:4']]);
    expect(parseQuorumVoters(new Settings([{ origin: 'server.properties', values }]))).to.deep.equal([
      { id: 1, host: 'localhost', port: 1 },
      { id: 2, host: 'b', port: 2 },
      { id: 3, host: '::1', port: 3 },
      { id: 4, host: '::1', port: 4 },
    ]);
  });
});
