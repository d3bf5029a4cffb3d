/** `blumfeld topic`: its output for people and for programs, and its exit codes. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { type Done, runClient } from '../support/client-command.ts';

describe('blumfeld topic', () => {
  let broker: Broker;

  before(async () => {
    broker = await Broker.start({ port: 0, topics: { orders: { partitions: 2, configs: { 'retention.ms': '5000' } } } });
  });

  after(() => broker.stop());

  const topic = (...args: string[]): Promise<Done> => runClient(broker.bootstrapServers, ['topic', ...args]);
  const texts = ({ code, stdout, stderr }: Done) => [code, stdout.toString(), stderr];

  it('creates topics, lists them in a table or as JSON, and deletes them', async () => {
    const created = await topic('create', 'made:3', 'plain', '--config', 'cleanup.policy=compact');
    expect(texts(created)).to.deep.equal([0, 'Created topic made\nCreated topic plain\n', '']);
    const table = [
      'TOPIC   PARTITIONS  REPLICAS',
      'made             3         1',
      'orders           2         1',
      'plain            1         1',
    ];
    expect(texts(await topic('list'))).to.deep.equal([0, `${table.join('\n')}\n`, '']);
    expect((await topic('list', '--json')).values[0]).to.deep.equal({ topic: 'made', partitions: 3, replicas: 1 });
    expect((await topic('describe', 'made', '--json')).values).to.have.nested.property('[0].configs.cleanup\\.policy', 'compact');
    expect(texts(await topic('delete', 'made', 'plain'))).to.deep.equal([0, 'Deleted topic made\nDeleted topic plain\n', '']);
    expect((await topic('list', '--json')).values).to.deep.equal([{ topic: 'orders', partitions: 2, replicas: 1 }]);
  });

  it('describes partitions with their offsets', async () => {
    const { code, stdout } = await topic('describe', 'orders');
    expect([code, stdout.toString()]).to.deep.equal([
      0,
      `orders retention.ms=5000
PARTITION  LEADER  REPLICAS  IN-SYNC  START  END
        0       1  1         1            0    0
        1       1  1         1            0    0
`,
    ]);
  });

  it('has different exit codes for different errors', async () => {
    expect(texts(await topic('describe', 'nix'))).to.deep.equal([4, '', 'blumfeld: Topic nix does not exist\n']);
    expect(texts(await topic('delete', 'nix', '--if-exists'))).to.deep.equal([0, 'Topic nix does not exist\n', '']);
    expect(texts(await topic('create', 'orders'))).to.deep.equal([
      1,
      '',
      "blumfeld: Topic orders: Topic 'orders' already exists\n",
    ]);
    expect(texts(await topic('create', 'orders', '--if-not-exists'))).to.deep.equal([0, 'Topic orders exists\n', '']);
    expect((await topic('create', 'x', '--partitions', 'many')).code).to.equal(2);
    expect(texts(await topic('create', 'x', '--replicas', '99999'))).to.deep.equal([
      2,
      '',
      'blumfeld: --replicas 99999 is not valid; use 1 to 32767\n',
    ]);
    expect((await topic('lst')).code).to.equal(2);
    const nobody = await topic('list', '--bootstrap-server', 'localhost:1');
    expect(texts(nobody)).to.deep.equal([3, '', 'blumfeld: No Kafka broker answers on localhost:1: nothing listens there\n']);
  });
});
