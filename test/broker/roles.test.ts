/** The listeners that the roles of a node allow. */
import { expect } from 'chai';
import { parseListenerConfigs } from '../../src/server/listener-config.ts';
import { findUnusedListenerWarnings } from '../../src/broker/roles.ts';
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
