import { expect } from 'chai';
import { findClosestName } from '../../src/basics/nearest-name.ts';

describe('the nearest name', () => {
  const known = ['log.dirs', 'log.retention.bytes', 'num.partitions', 'port', 'like-production'];
  const meant: Record<string, string | undefined> = {
    'num.partition': 'num.partitions',
    'Log.Dirs': 'log.dirs',
    'log.retention': 'log.retention.bytes',
    prot: 'port',
    like: 'like-production',
    log: undefined,
    bootstrap: undefined,
    '': undefined,
  };
  for (const [name, nearest] of Object.entries(meant))
    it(`to '${name}' is ${nearest ?? 'none'}`, () => {
      expect(findClosestName(name, known)).to.equal(nearest);
    });
});
