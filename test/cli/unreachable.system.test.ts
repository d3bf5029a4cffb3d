import { once } from 'node:events';
import { expect } from 'chai';
import { freePort } from '../../compat/free-port.ts';
import { Broker } from '../../src/library/broker.ts';
import { runClient, startClient } from '../support/client-command.ts';

describe('a command', function () {
  this.timeout(60_000);

  it('names the address that it cannot reach, while it retries or if its output is incomplete', async () => {
    const wrong = `127.0.0.1:${await freePort()}`;
    const settings = { 'advertised.listeners': `PLAINTEXT://${wrong}` };
    const port = await freePort();
    await using _broker = await Broker.start({ port, topics: { orders: 1 }, settings });
    const servers = `127.0.0.1:${port}`;
    const firstWords = async (args: readonly string[]): Promise<string> => {
      const { process: child, done } = startClient(servers, args, 'a\n');
      await Promise.race([child.stderr && once(child.stderr, 'data'), done]);
      child.kill('SIGKILL');
      return (await done).stderr;
    };
    const commands = [
      ['produce', 'orders'],
      ['consume', 'orders', '--group', 'g'],
      ['kafka-console-producer', '--topic', 'orders', '--bootstrap-server', servers],
      ['kafka-topics', '--list', '--bootstrap-server', wrong],
    ];
    const plain = `blumfeld: ${wrong} cannot be reached: nothing listens there`;
    const advertised = `${plain}. The cluster advertises this address; if its broker runs, check advertised.listeners\n`;
    expect(await Promise.all(commands.map(firstWords))).to.deep.equal([advertised, advertised, advertised, `${plain}\n`]);
    for (const args of [['topic', 'describe', 'orders'], ['profile'], ['kafka-get-offsets', '--bootstrap-server', servers]])
      expect((await runClient(servers, args)).stderr, args[0]).to.include(advertised);
  });
});
