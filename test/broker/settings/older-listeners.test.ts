import { expect } from 'chai';
import { readEnvironmentSettings } from '../../../src/broker/settings/environment.ts';
import { replaceUnresolvableHosts, withDerivedListeners } from '../../../src/broker/settings/older-listeners.ts';
import type { SettingsSource } from '../../../src/broker/settings/settings.ts';

const file = (values: Record<string, string>): SettingsSource => ({
  origin: 'a file',
  values: new Map(Object.entries(values)),
  isFound: true,
});
const inForce = (sources: readonly SettingsSource[], name: string): string | undefined =>
  sources.findLast(({ values }) => values.has(name))?.values.get(name);

describe('Default listeners', () => {
  it('have the ports of advertised.listeners in environment variables, as in container images', () => {
    const variables = readEnvironmentSettings({
      KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://broker:29092,HOST://[::1]:9092,OUT://_{HOSTNAME_COMMAND}:9094',
    });
    expect(inForce(withDerivedListeners([variables]), 'listeners')).to.equal('PLAINTEXT://:29092,HOST://:9092,OUT://:9094');
    const sources = withDerivedListeners([variables, file({ listeners: 'PLAINTEXT://:1' })]);
    expect(inForce(sources, 'listeners')).to.equal('PLAINTEXT://:1');
  });

  it('ignore advertised.listeners in a properties file, as in Apache Kafka', () => {
    expect(inForce(withDerivedListeners([file({ 'advertised.listeners': 'PLAINTEXT://a:1' })]), 'listeners')).to.equal(undefined);
  });

  it('use host.name and port, which releases before 3.0 had', () => {
    const old = withDerivedListeners([file({ port: '9093', 'advertised.host.name': 'a' })]);
    expect(inForce(old, 'listeners')).to.equal('PLAINTEXT://:9093');
    expect(inForce(old, 'advertised.listeners')).to.equal('PLAINTEXT://a:9093');
    expect(old.flatMap(({ warnings = [] }) => warnings)).to.deep.equal([
      'settings of older releases, port, advertised.host.name: they are read as listeners=PLAINTEXT://:9093 and advertised.listeners=PLAINTEXT://a:9093',
    ]);
    expect(inForce(old, 'port')).to.equal(undefined);
    const moved = withDerivedListeners([file({ 'advertised.host.name': 'a' })], 0);
    expect(inForce(moved, 'advertised.listeners')).to.equal('PLAINTEXT://a:0');
  });

  it('use loopback if their host name is known only inside a container', async () => {
    const variables = readEnvironmentSettings({ KAFKA_LISTENERS: 'A://broker:1,B://known:2,C://0.0.0.0:3,D://localhost:4' });
    const addressOf = (host: string) => (host === 'known' ? Promise.resolve('127.0.0.1') : Promise.reject(new Error(host)));
    const sources = await replaceUnresolvableHosts([variables], addressOf);
    expect(inForce(sources, 'listeners')).to.equal('A://127.0.0.1:1,B://known:2,C://0.0.0.0:3,D://localhost:4');
    expect(sources[0]?.warnings).to.deep.equal([
      'listeners (environment) name broker, which cannot be resolved; 127.0.0.1 is used instead',
    ]);
    const typed = [file({ listeners: 'A://broker:1' })];
    expect(await replaceUnresolvableHosts(typed, addressOf)).to.equal(typed);
  });

  it('keep an unknown host name on a node of a cluster, since other nodes cannot reach loopback', async () => {
    const listenersWith = async (variables: Record<string, string>): Promise<string | undefined> => {
      const source = readEnvironmentSettings({ KAFKA_LISTENERS: 'A://one:1', ...variables });
      return inForce(await replaceUnresolvableHosts([source], (host) => Promise.reject(new Error(host))), 'listeners');
    };
    for (const variables of [
      { KAFKA_CONTROLLER_QUORUM_VOTERS: '1@one:2,2@two:2' },
      { KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: 'one:2,two:2' },
      { KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: 'two:2' },
      { KAFKA_PROCESS_ROLES: 'broker', KAFKA_CONTROLLER_QUORUM_VOTERS: '2@two:2' },
      { KAFKA_PROCESS_ROLES: 'controller', KAFKA_CONTROLLER_QUORUM_VOTERS: '1@one:2' },
    ])
      expect(await listenersWith(variables), JSON.stringify(variables)).to.equal('A://one:1');
    for (const variables of [
      { KAFKA_CONTROLLER_QUORUM_VOTERS: '1@alias:2' },
      { KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: 'one:2' },
      { KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: 'localhost:2' },
    ])
      expect(await listenersWith(variables), JSON.stringify(variables)).to.equal('A://127.0.0.1:1');
  });
});
