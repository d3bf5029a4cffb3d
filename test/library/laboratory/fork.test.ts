import { expect } from 'chai';
import { buildForkStartOptions } from '../../../src/library/laboratory/fork.ts';
import { parseBrokerOptions } from '../../../src/library/options.ts';
import { NodeClock } from '../../../src/world/node/node-clock.ts';

describe('The options of a fork', () => {
  const told: string[] = [];
  const first = parseBrokerOptions({
    port: 9999,
    dataDir: '/data',
    kafkaDefaults: true,
    onFatal: () => void told.push('first'),
    onTransactionStep: () => void told.push('step'),
    settings: { 'log.retention.ms': 1000, 'advertised.listeners': 'PLAINTEXT://broker.example:9999' },
  });

  it('are inherited from the original broker, except for directories, addresses and callbacks', () => {
    const { port, dataDir, kafkaDefaults, onFatal, onTransactionStep, sources } = buildForkStartOptions(
      first,
      new NodeClock(),
      {},
    );
    expect({ port, dataDir, kafkaDefaults, onFatal, onTransactionStep }).to.deep.equal({
      port: 0,
      dataDir: undefined,
      kafkaDefaults: true,
      onFatal: undefined,
      onTransactionStep: undefined,
    });
    const settings = new Map(sources.flatMap(({ values }) => [...values]));
    expect([...settings.keys()]).to.have.members(['listeners', 'log.retention.ms']);
  });

  it('can contain new callbacks', () => {
    buildForkStartOptions(first, new NodeClock(), { onFatal: () => void told.push('fork') }).onFatal?.(
      new Error('the disk failed'),
    );
    expect(told).to.deep.equal(['fork']);
  });

  it('are refused if they are unknown', () => {
    const options = { topics: {} } as object;
    expect(() => buildForkStartOptions(first, new NodeClock(), options)).to.throw(
      'fork has no option topics; there are port, dataDir, settings, log, logLevel, onFatal',
    );
  });
});
