/** Which addresses belong to the bridges of container engines. */
import { endianness } from 'node:os';
import { expect } from 'chai';
import { isOnContainerBridge, listBridgeAddresses } from '../../../src/world/node/node-container-bridges.ts';

function toHex(address: string): string {
  const bytes = Buffer.from(address.split('.').map(Number));
  return (endianness() === 'LE' ? bytes.swap32() : bytes).toString('hex').toUpperCase();
}

const formatRoute = (device: string, network: string, mask: string, gateway = '0.0.0.0', metric = 0): string =>
  `${[device, toHex(network), toHex(gateway), '0001', 0, 0, metric, toHex(mask), 0, 0, 0].join('\t')}\n`;

const ROUTES = [
  'Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n',
  formatRoute('br0', '0.0.0.0', '0.0.0.0', '192.168.1.1'),
  formatRoute('br0', '192.168.1.0', '255.255.255.0'),
  formatRoute('br-lan', '192.168.2.0', '255.255.255.0'),
  formatRoute('docker0', '172.17.0.0', '255.255.0.0'),
  formatRoute('tun0', '172.17.5.0', '255.255.255.0'),
  formatRoute('docker0', '10.5.0.0', '255.255.0.0', '172.17.0.2'),
  formatRoute('br-0123456789ab', '192.168.16.0', '255.255.240.0'),
  formatRoute('br-ba9876543210', '192.168.1.0', '255.255.255.0', '0.0.0.0', 100),
  formatRoute('podman0', '10.88.0.0', '255.255.0.0'),
].join('');

describe('the bridges of container engines', () => {
  it('have the containers of Docker, Compose and Podman', () => {
    for (const address of ['172.17.0.2', '192.168.31.7', '10.88.0.9'])
      expect(isOnContainerBridge(address, ROUTES), address).to.equal(true);
  });

  it('have no address whose packets go to the LAN, a VPN or a router', () => {
    for (const address of ['192.168.1.7', '192.168.2.7', '172.17.5.7', '10.5.0.7', '203.0.113.7', '127.0.0.1'])
      expect(isOnContainerBridge(address, ROUTES), address).to.equal(false);
    expect(isOnContainerBridge('172.17.0.2', '')).to.equal(false);
  });

  it("have only some of the machine's own addresses", () => {
    const table = [
      ['172.17.0.0', '/16 link UNICAST'],
      ['172.17.0.1', '/32 host LOCAL'],
      ['172.17.255.255', '/32 link BROADCAST'],
      ['192.168.1.5', '/32 host LOCAL'],
      ['192.168.16.1', '/32 host LOCAL'],
    ].map(([address, kind]) => `     |-- ${address}\n        ${kind}\n`);
    const addressTable = `Main:\n${table.join('')}Local:\n${table.join('')}`;
    expect(listBridgeAddresses(ROUTES, addressTable)).to.deep.equal(['172.17.0.1', '192.168.16.1']);
  });
});
