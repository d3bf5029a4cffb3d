import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { runClient } from '../support/client-command.ts';

const DESCRIBE_DELAY = ['config', 'describe', 'broker', '1', 'group.initial.rebalance.delay.ms'];

describe("Apache Kafka's defaults", () => {
  for (const [options, delayMs] of [
    [{ kafkaDefaults: true }, 3000],
    [{ kafkaDefaults: false }, 0],
  ] as const) {
    it(`give a rebalance delay of ${delayMs} ms with ${JSON.stringify(options)}`, async () => {
      await using broker = await Broker.start({ port: 0, ...options });
      const { stdout } = await runClient(broker.bootstrapServers, DESCRIBE_DELAY);
      expect(String(stdout)).to.include(` ${delayMs} `);
    });
  }

  for (const flags of ['--kafka-defaults', '--kafka-defaults --brokers 1']) {
    it(`apply with ${flags}`, async () => {
      const command = [process.execPath, 'build/bin/main.cjs', ...DESCRIBE_DELAY];
      const { stdout } = await runClient('', ['run', ...flags.split(' '), '--', ...command]);
      expect(String(stdout)).to.include(' 3000 ');
    });
  }
});
