/** The type of `faults`, as programs of earlier releases use it. The compiler checks the declarations. */
import { expect } from 'chai';
import { Broker } from '../../src/broker/broker.ts';
import type { Cluster } from '../../src/broker/cluster.ts';

interface Scope {
  readonly topic?: string | undefined;
  readonly partition?: number | undefined;
  readonly groupId?: string | undefined;
  readonly transactionalId?: string | undefined;
  readonly clientId?: string | undefined;
  readonly apiVersion?: number | undefined;
}

interface Fault {
  readonly id: number;
  readonly api: string;
  readonly name: string;
  readonly scope: Scope;
  readonly isAfter: boolean;
  readonly effect:
    | { readonly kind: 'error'; readonly code: number; readonly fromVersion: number }
    | { readonly kind: 'delay'; readonly ms: number }
    | { readonly kind: 'disconnect' }
    | { readonly kind: 'silence' };
  readonly frequency: Readonly<Record<'first' | 'last' | 'probability' | 'seed', number>>;
  readonly hits: readonly Readonly<Record<'timeMs' | 'nodeId' | 'apiVersion' | 'correlationId', number>>[];
  readonly isOver: boolean;
  remove(): void;
}

interface Frequency {
  once(): Fault;
  onCall(n: number): Fault;
  times(n: number): Fault;
  everyTime(): Fault;
  withProbability(probability: number, seed?: number): Fault;
}

interface Point {
  before(): Point;
  after(): Point;
  error(error: string | number): Frequency;
  delay(ms: number): Frequency;
  disconnect(): Frequency;
  silence(): Frequency;
}

/** The public members in the second release. */
interface EarlierFaults {
  on(api: string, scope?: Scope): Point;
  list(): readonly Fault[];
  clear(): void;
}

const earlierFaultsOf = ({ faults }: Broker | Cluster): EarlierFaults => faults;

describe('the type of faults', () => {
  it('is assignable to that of the second release', async () => {
    await using broker = await Broker.start({ port: 0 });
    const faults = earlierFaultsOf(broker);
    faults.on('Produce').after().delay(5).once();
    expect(faults.list().map(({ effect }) => effect)).to.deep.equal([{ kind: 'delay', ms: 5 }]);
  });

  it('has all effects in calls and in ReturnType', async () => {
    await using broker = await Broker.start({ port: 0 });
    const point: ReturnType<Broker['faults']['on']> = broker.faults.on('Produce');
    const set = [point.delay(5).once()];
    set.push(point.hold().once());
    const listed: ReturnType<Broker['faults']['list']> = broker.faults.list();
    expect(listed.filter(({ effect }) => effect.kind === 'hold')).to.deep.equal([set[1]]);
  });
});
