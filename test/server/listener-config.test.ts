import { expect } from 'chai';
import type { ConnectionInfo } from '../../src/api/context.ts';
import { createEndpointLookup, buildRegistrationEndpoints } from '../../src/server/endpoints.ts';
import { isWildcardHost, parseListenerConfigs } from '../../src/server/listener-config.ts';
import { Settings } from '../../src/broker/settings/settings.ts';
import { SettingsError } from '../../src/config/settings-error.ts';
import type { BrokerImage } from '../../src/machine/metadata/broker-image.ts';
import { MetadataImage } from '../../src/machine/metadata/image.ts';

const configsOf = (values: Record<string, string>) =>
  parseListenerConfigs(new Settings([{ origin: 'test', values: new Map(Object.entries(values)) }]));
const reached = (listenerName: string, localHost: string, localPort: number): ConnectionInfo =>
  ({ listenerName, localHost, localPort }) as ConnectionInfo;

describe('Listeners', () => {
  it('of a dedicated controller need no inter-broker listener', () => {
    const settings = {
      'process.roles': 'controller',
      'controller.listener.names': 'CONTROLLER',
      listeners: 'CONTROLLER://:9093',
      'inter.broker.listener.name': 'PLAINTEXT',
    };
    expect(configsOf(settings).controllerListeners.map(({ name }) => name)).to.deep.equal(['CONTROLLER']);
    const ofBroker = { ...settings, 'process.roles': 'broker,controller', listeners: 'CLIENTS://:9092,CONTROLLER://:9093' };
    expect(() => configsOf({ ...ofBroker, 'listener.security.protocol.map': 'CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT' })).to.throw(
      'must be a listener name defined in advertised.listeners',
    );
  });

  it('have the same defaults as in Apache Kafka', () => {
    const { clientListeners, controllerListeners, advertisedByListener } = configsOf({});
    expect(clientListeners).to.deep.equal([{ name: 'PLAINTEXT', host: '', port: 9092, securityProtocol: 0 }]);
    expect([controllerListeners.length, advertisedByListener.size]).to.deep.equal([0, 0]);
  });

  it('can be several, can use IPv6, and are separated into client and controller listeners', () => {
    const { clientListeners, controllerListeners } = configsOf({
      listeners: 'PLAINTEXT://[::1]:9092,inside://10.0.0.1:9093,CONTROLLER://:9094',
      'listener.security.protocol.map': 'INSIDE:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
    });
    expect(clientListeners).to.deep.equal([
      { name: 'PLAINTEXT', host: '::1', port: 9092, securityProtocol: 0 },
      { name: 'INSIDE', host: '10.0.0.1', port: 9093, securityProtocol: 0 },
    ]);
    expect(controllerListeners).to.deep.equal([{ name: 'CONTROLLER', host: '', port: 9094, securityProtocol: 0 }]);
  });

  it('can share a port if their addresses differ', () => {
    const { clientListeners } = configsOf({
      listeners: 'PLAINTEXT://127.0.0.1:1,B://[::1]:1',
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,B:PLAINTEXT',
    });
    expect(clientListeners.length).to.equal(2);
  });

  it('recognise every notation of a wildcard address', () => {
    for (const host of ['', '0.0.0.0', '::', '0:0:0:0:0:0:0:0', '0::0', '::ffff:0.0.0.0'])
      expect(isWildcardHost(host), host).to.equal(true);
    for (const host of ['localhost', '::1', '10.0.0.0']) expect(isWildcardHost(host), host).to.equal(false);
  });

  const wrong: Record<string, readonly [Record<string, string>, string]> = {
    'no address': [{ listeners: 'PLAINTEXT' }, 'Invalid value PLAINTEXT for configuration listeners: Unable to parse it'],
    'a port out of range': [{ listeners: 'PLAINTEXT://:65536' }, 'Unable to parse it'],
    'one name twice': [{ listeners: 'PLAINTEXT://:1,PLAINTEXT://:2' }, 'Each listener must have a different name'],
    'one port twice': [
      { listeners: 'PLAINTEXT://:1,B://:1', 'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,B:PLAINTEXT' },
      'Each listener must have a different port',
    ],
    'one port twice on an address of two spellings': [
      { listeners: 'PLAINTEXT://[::1]:1,B://[0:0::1]:1', 'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,B:PLAINTEXT' },
      'Each listener must have a different port',
    ],
    'a port of every address once more': [
      { listeners: 'PLAINTEXT://0.0.0.0:1,B://[::1]:1', 'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,B:PLAINTEXT' },
      'Each listener must have a different port',
    ],
    'a name without protocol': [{ listeners: 'OUTSIDE://:1' }, 'No security protocol defined for listener OUTSIDE'],
    'an unknown protocol': [{ 'listener.security.protocol.map': 'PLAINTEXT:PLAIN' }, 'Invalid value PLAINTEXT:PLAIN'],
    'only controllers': [{ listeners: 'CONTROLLER://:1' }, 'has no listener for clients'],
    'an advertised listener that is none': [
      { 'advertised.listeners': 'B://h:1', 'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,B:PLAINTEXT' },
      'advertised.listeners names B',
    ],
    'an advertised address for everything': [
      { 'advertised.listeners': 'PLAINTEXT://0.0.0.0:1' },
      'cannot use the nonroutable meta-address 0.0.0.0',
    ],
    'an advertised address for everything in IPv6': [
      { 'advertised.listeners': 'PLAINTEXT://[0:0:0:0:0:0:0:0]:1' },
      'cannot use the nonroutable meta-address 0:0:0:0:0:0:0:0',
    ],
  };
  for (const [what, [values, message]] of Object.entries(wrong)) {
    it(`refuse ${what}`, () => {
      expect(() => configsOf(values)).to.throw(SettingsError, message);
    });
  }
});

describe('Advertised endpoints', () => {
  const image = new MetadataImage();

  it('are the address to which the client connected, if advertised.listeners is not set', () => {
    const endpointOf = createEndpointLookup({ nodeId: 1, rack: 'r', image, advertisedByListener: new Map() });
    expect(endpointOf(1, reached('PLAINTEXT', '127.0.0.1', 9092))).to.deep.equal({
      nodeId: 1,
      host: '127.0.0.1',
      port: 9092,
      rack: 'r',
    });
    expect(endpointOf(1, reached('PLAINTEXT', '::1', 9092))).to.include({ host: '::1' });
    expect(endpointOf(1, reached('PLAINTEXT', '172.17.0.2', 9093))).to.include({ host: '172.17.0.2', port: 9093 });
    expect(endpointOf(1, reached('PLAINTEXT', '::ffff:172.17.0.2', 9093))).to.include({ host: '172.17.0.2' });
    expect(endpointOf(2, reached('PLAINTEXT', '127.0.0.1', 9092))).to.equal(undefined);
  });

  it("are the advertised address of the client's listener", () => {
    const { advertisedByListener } = configsOf({
      listeners: 'PLAINTEXT://:9092,HOST://:9093',
      'advertised.listeners': 'PLAINTEXT://broker:19092',
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT',
    });
    const endpointOf = createEndpointLookup({ nodeId: 1, rack: null, image, advertisedByListener });
    expect(endpointOf(1, reached('PLAINTEXT', '127.0.0.1', 9092))).to.include({ host: 'broker', port: 19092 });
    expect(endpointOf(1, reached('HOST', '127.0.0.1', 9093))).to.include({ host: '127.0.0.1', port: 9093 });
  });

  it('can include controller listeners, which do not affect client listeners', () => {
    const { advertisedByListener } = configsOf({
      'process.roles': 'broker,controller',
      'controller.listener.names': 'CONTROLLER',
      listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
      'advertised.listeners': 'CONTROLLER://controller:19093',
      'inter.broker.listener.name': 'PLAINTEXT',
    });
    expect(advertisedByListener.get('CONTROLLER')).to.include({ host: 'controller', port: 19093 });
  });

  it('are the same on every broker of a cluster', () => {
    const brokers = new Map<number, BrokerImage>();
    const image = { brokers } as unknown as MetadataImage;
    const register = (id: number, host: string): void => {
      const endpoints = [{ name: 'PLAINTEXT', host, port: 9091 + id, securityProtocol: 0 }];
      brokers.set(id, { id, endpoints, rack: null } as unknown as BrokerImage);
    };
    const told = (by: number, of: number, localHost: string) => {
      const endpointOf = createEndpointLookup({ nodeId: by, rack: null, image, advertisedByListener: new Map() });
      return endpointOf(of, reached('PLAINTEXT', localHost, 9091 + by))?.host;
    };
    register(1, 'localhost');
    expect(told(1, 1, '127.0.0.1')).to.equal('127.0.0.1');
    register(2, 'localhost');
    register(3, '10.0.0.3');
    for (const by of [1, 2, 3]) {
      expect([1, 2, 3].map((of) => told(by, of, '127.0.0.1'))).to.deep.equal(['localhost', 'localhost', '10.0.0.3']);
    }
    // Clients on another machine cannot use a loopback address.
    expect(told(1, 1, '10.0.0.1')).to.equal('10.0.0.1');
  });

  it('are registered in the metadata log with concrete addresses', () => {
    const bound = [
      { name: 'A', host: '', port: 1, securityProtocol: 0 },
      { name: 'B', host: '10.0.0.1', port: 2, securityProtocol: 1 },
      { name: 'C', host: '0.0.0.0', port: 3, securityProtocol: 3 },
    ] as const;
    const advertised = new Map([['C', { name: 'C', host: 'public', port: 4 }]]);
    expect(buildRegistrationEndpoints(bound, advertised)).to.deep.equal([
      { name: 'A', host: 'localhost', port: 1, securityProtocol: 0 },
      { name: 'B', host: '10.0.0.1', port: 2, securityProtocol: 1 },
      { name: 'C', host: 'public', port: 4, securityProtocol: 3 },
    ]);
  });
});
