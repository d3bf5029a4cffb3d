/** The initial users of a cluster from `kafka-storage format --add-scram`. */
import { expect } from 'chai';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pbkdf2Sync } from 'node:crypto';
import { Broker } from '../../src/library/broker.ts';
import { parseScramUserRecord } from '../../src/cli/kafka-storage/add-scram.ts';
import { runKafkaStorage } from '../../src/cli/kafka-storage/kafka-storage.ts';
import { deriveScramKeys } from '../../src/wire/scram-keys.ts';
import { NodeRandom } from '../../src/world/node/node-random.ts';

const random = new NodeRandom();
const SALT = Buffer.from('salt of the earth');

const silent = { error: () => undefined, warn: () => undefined, info: () => undefined, debug: () => undefined };

describe('--add-scram', () => {
  it('creates users that exist when the broker first starts', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'blumfeld-scram-'));
    try {
      const data = join(folder, 'data');
      const config = join(folder, 'server.properties');
      writeFileSync(config, `node.id=1\nlog.dirs=${data}\n`);
      const users = ['SCRAM-SHA-256=[name=alice,password=a=b c]', `SCRAM-SHA-512=[name="bob",iterations=8192,password="secret"]`];
      const args = ['-t', '4L6g3nShT-eMCtK--X86sw', '-c', config, ...users.flatMap((user) => ['--add-scram', user])];
      expect(await runKafkaStorage(['format', ...args])).to.equal(0);
      const broker = await Broker.start({ port: 0, dataDir: data, log: silent });
      try {
        const { image } = broker.services;
        const alice = image.scramCredential('alice', 1);
        const salted = pbkdf2Sync('a=b c', alice?.salt ?? '', 4096, 32, 'sha256');
        expect(alice).to.deep.include({ iterations: 4096, ...deriveScramKeys('sha256', salted) });
        expect(image.scramCredential('bob', 2)?.iterations).to.equal(8192);
        expect(image.featureLevel('metadata.version')).to.be.greaterThan(0);
      } finally {
        await broker.stop();
      }
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it('accepts salted passwords', () => {
    const salted = pbkdf2Sync('secret', SALT, 5000, 32, 'sha256');
    const given = `salt=${SALT.toString('base64')},saltedpassword=${salted.toString('base64')}`;
    const { value } = parseScramUserRecord(`SCRAM-SHA-256=[name=alice,iterations=5000,${given}]`, random);
    expect(value).to.deep.include({ name: 'alice', salt: SALT, ...deriveScramKeys('sha256', salted) });
  });

  const MISTAKES: readonly (readonly [string, string])[] = [
    ['name=alice', 'SCRAM-SHA-256=[name=<user>'],
    ['SCRAM-SHA-1=[name=alice,password=hidden]', 'SCRAM-SHA-1 is not supported'],
    ['SCRAM-SHA-256=[password=hidden]', "'name'"],
    ['SCRAM-SHA-256=[name=alice]', "'password' or 'saltedpassword'"],
    ['SCRAM-SHA-256=[name=alice,password=hidden,hidden]', 'cannot have a comma'],
    ['SCRAM-SHA-256=[name=alice,password=hidden,iterations=1]', 'must be >= 4096'],
    ['SCRAM-SHA-256=[name=alice,password=hidden,iterations=16385]', 'must be <= 16384'],
    ['SCRAM-SHA-256=[name=alice,password=hidden,user=x]', 'Unknown SCRAM configurations: user'],
    ['SCRAM-SHA-256=[name=alice,saltedpassword=hidden!]', 'base64'],
  ];
  for (const [argument, says] of MISTAKES) {
    it(`reports the problem in ${argument}`, () => {
      expect(() => parseScramUserRecord(argument, random))
        .to.throw(Error, says)
        .with.property('message')
        .that.does.not.include('hidden');
    });
  }
});
