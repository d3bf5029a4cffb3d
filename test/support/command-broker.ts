/** A broker for the tests of one `describe`, and the client commands for it. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { runClient } from './client-command.ts';

/** Tests that change what others read need `isFreshForEachTest`, because they run in any order. */
export function useCommandBroker(options: Parameters<typeof Broker.start>[0] = {}, { isFreshForEachTest = false } = {}) {
  const setUp = isFreshForEachTest ? beforeEach : before;
  const tearDown = isFreshForEachTest ? afterEach : after;

  let broker: Broker;
  setUp(async () => {
    broker = await Broker.start({ port: 0, ...options });
  });
  tearDown(() => broker.stop());

  /** Spaces separate the arguments. */
  const run = async (line: string, input: string | Buffer = '', expectedCode = 0) => {
    const { code, stdout, stderr } = await runClient(broker.bootstrapServers, line.split(' '), input);
    expect(code, `${line}: ${stderr}`).to.equal(expectedCode);
    return { stdout: stdout.toString(), stderr };
  };

  /** Returns the output of a command that must not warn. */
  const runQuietly = async (line: string, input?: string | Buffer): Promise<string> => {
    const { stdout, stderr } = await run(line, input);
    expect(stderr, line).to.equal('');
    return stdout;
  };

  return { getBroker: () => broker, run, runQuietly };
}
