/** The transition table of SPEC.md matches the code, and sets of partitions can be compared and combined. */
import { expect } from 'chai';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  VALID_PREVIOUS_STATES,
  type Transaction,
  type TransactionState,
  containsAllPartitions,
  newTransaction,
  transitionTransaction,
  mergeTopicPartitions,
  subtractTopicPartitions,
} from '../../../src/machine/transaction/transaction.ts';
import { CHECKOUT } from '../../support/locations.ts';

const SPEC = join(CHECKOUT, 'src/machine/transaction/SPEC.md');
const STATES = Object.keys(VALID_PREVIOUS_STATES) as TransactionState[];

/** Every transition between stored states in the table, as `from to`. */
function specified(): Set<string> {
  const rows = readFileSync(SPEC, 'utf8').matchAll(/^\| ([\w(), ]+?) +\| ([\w()]+) +\|/gm);
  const moves = new Set<string>();
  for (const [, from = '', to = ''] of rows) for (const one of from.split(', ')) moves.add(`${one} ${to}`);
  return moves;
}

const inState = (state: TransactionState): Transaction => ({ ...newTransaction(7, 1000, 5), state, producerEpoch: 3 });

describe('A transaction', () => {
  const moves = specified();

  it('has every state in the table of SPEC.md', () => {
    expect(moves).to.include('Ongoing PrepareCommit');
    for (const state of STATES)
      expect(
        [...moves].some((move) => move.endsWith(` ${state}`)),
        state,
      ).to.equal(true);
  });

  for (const from of STATES) {
    for (const to of STATES) {
      const isAllowed = moves.has(`${from} ${to}`);
      it(`${isAllowed ? 'goes' : 'does not go'} from ${from} to ${to}`, () => {
        const move = () => transitionTransaction(inState(from), to, {});
        if (isAllowed) expect(move()).to.deep.equal({ ...inState(to), previousProducerId: 7 });
        else expect(move).to.throw(`does not go from ${from} to ${to}`);
      });
    }
  }

  it('must have a valid producer id and epoch', () => {
    for (const changes of [{ producerId: -1 }, { producerEpoch: -1 }, { producerEpoch: 32_768 }])
      expect(() => transitionTransaction(inState('Empty'), 'Empty', changes)).to.throw('Empty with producer');
  });

  it('can compare, add and remove sets of partitions', () => {
    const some = new Map([
      ['a', new Set([0, 1])],
      ['b', new Set([2])],
    ]);
    const one = new Map([['a', new Set([1])]]);
    expect(containsAllPartitions(some, one)).to.equal(true);
    expect(containsAllPartitions(one, some)).to.equal(false);
    expect(containsAllPartitions(some, new Map([['c', new Set([0])]]))).to.equal(false);
    expect(mergeTopicPartitions(one, some)).to.deep.equal(some);
    expect(subtractTopicPartitions(some, one)).to.deep.equal(
      new Map([
        ['a', new Set([0])],
        ['b', new Set([2])],
      ]),
    );
    expect(subtractTopicPartitions(some, some).size).to.equal(0);
  });
});
