/** Tests that instrumented code behaves like the original, and like each mutant once that is active. */
import { runInNewContext } from 'node:vm';
import { expect } from 'chai';
import { instrument } from '../../compat/mutation/instrument.ts';
import { activateMutant, probes } from '../../compat/mutation/probes.ts';
import { drawSample } from '../../compat/mutation/selection.ts';

describe('mutation tests', () => {
  const { code, mutants } = instrument('fence.ts', "'größer';\nepoch !== current ? 'fenced' : 'accepted'", 10);
  const decide = (epoch: number): unknown => runInNewContext(code, { epoch, current: 5, $probes: probes });

  afterEach(() => activateMutant(undefined));

  it('keep the results while no mutant is active', () => {
    expect([4, 5, 6].map(decide)).to.deep.equal(['fenced', 'accepted', 'fenced']);
  });

  it('break a comparison of epochs on each side', () => {
    const results = mutants.map(({ id, line, replacement }) => {
      activateMutant(id);
      return [line, replacement, ...[4, 5, 6].map(decide)];
    });

    expect(results).to.deep.equal([
      [2, '<', 'fenced', 'accepted', 'accepted'],
      [2, '>', 'accepted', 'accepted', 'fenced'],
      [2, 'true', 'fenced', 'fenced', 'fenced'],
      [2, 'false', 'accepted', 'accepted', 'accepted'],
    ]);
  });

  it('note only the mutants that an input can reveal', () => {
    const triggeredIds = activateMutant(undefined);
    decide(6);

    const triggered = mutants.filter(({ id }) => triggeredIds.has(id));
    expect(triggered.map(({ replacement }) => replacement)).to.deep.equal(['<', 'false']);
  });

  for (const [guard, body, original, mutated] of [
    ['a filter', 'return [0, 1].filter(Boolean).length', 1, 2],
    ['an option', 'return Object.keys({ port: 1, isStrict: true }).join()', 'port,isStrict', 'port'],
    ['a check', "try { requireToken(); return 'served' } catch { return 'refused' }", 'refused', 'served'],
    ['a permission', 'return AclOperation.DELETE', 6, 8],
  ] as const) {
    it(`remove ${guard}`, () => {
      const guarded = instrument('guard.ts', `(() => { ${body} })()`, 0);
      const context = { $probes: probes, AclOperation: { DELETE: 6, DESCRIBE: 8 }, requireToken: () => expect.fail() };

      expect(runInNewContext(guarded.code, context)).to.equal(original);
      activateMutant(0);
      expect(runInNewContext(guarded.code, context)).to.equal(mutated);
    });
  }

  it('draw a sample that only the seed determines', () => {
    const items = Array.from({ length: 1000 }, (_, index) => index);

    expect(new Set(drawSample(items, 200, 1)).size).to.equal(200);
    expect(drawSample(items, 200, 1)).to.deep.equal(drawSample(items, 200, 1));
    expect(drawSample(items, 200, 1)).not.to.deep.equal(drawSample(items, 200, 2));
  });
});
