/**
 * A program passes its own file system to the broker. When that file system fails with custom errors, the broker stops, but the
 * program's process continues.
 */
import { expect } from 'chai';
import { Broker, type BrokerOptions } from '../../src/library/broker.ts';
import { FakeFiles } from '../sim/fake-files.ts';
import { client } from '../support/kafkajs.ts';

const silent = (): void => undefined;
const log = { error: silent, warn: silent, info: silent, debug: silent };

const FAILURES: readonly (readonly [string, () => unknown])[] = [
  ['a code', () => Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })],
  ['no code', () => new Error('the disk is gone')],
];

describe('A file system that the program provides', () => {
  for (const operation of ['write', 'sync'])
    for (const [what, error] of FAILURES)
      it(`stops the broker, but not the process, if a ${operation} fails with an error with ${what}`, async () => {
        let isBroken = false;
        const beforeOperation = (name: string): void => {
          if (isBroken && name === operation) throw error();
        };
        const files = new FakeFiles(() => 0, { beforeOperation });
        let tell: (reason: Error) => void = silent;
        const fatal = new Promise<Error>((resolve) => (tell = resolve));
        const options: BrokerOptions = { port: 0, dataDir: '/data', topics: { orders: 1 }, world: { files }, log, onFatal: tell };
        const broker = await Broker.start({ ...options, settings: { 'log.flush.interval.messages': 1 } });
        const producer = client(broker.bootstrapServers).producer({ retry: { retries: 0 } });
        await producer.connect();
        await producer.send({ topic: 'orders', messages: [{ value: 'one' }] });
        isBroken = true;
        const refused = await producer.send({ topic: 'orders', messages: [{ value: 'two' }] }).catch((reason: unknown) => reason);
        expect(refused).to.be.instanceOf(Error);
        expect(await fatal).to.have.property('name', 'StorageFailure');
        expect((await fatal).message).to.match(
          what === 'a code' ? /failed: ENOSPC \(the disk is full/ : /failed: Error: the disk is gone$/,
        );
        await producer.disconnect();
        isBroken = false;
        await broker.stop();
      });
});
