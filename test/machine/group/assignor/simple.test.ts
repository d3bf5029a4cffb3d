import { expect } from 'chai';
import { assignShareGroupPartitions } from '../../../../src/machine/group/assignor/simple.ts';
import { randomOf } from '../../../support/property.ts';
import { groupOf, plain } from './groups.ts';

describe('The assignor of share groups', () => {
  it('takes a topic away that no member subscribes to any more', () => {
    const assignment = new Map([['gone', new Set([0])]]);
    const members = new Map(['t', 'u'].map((topicId) => [`of ${topicId}`, { topicIds: new Set([topicId]), assignment }]));

    const assignments = assignShareGroupPartitions({ members, isHomogeneous: false, listAssignablePartitions: () => [0] });

    expect([...assignments.values()].map((own) => [...own.keys()])).to.deep.equal([['t'], ['u']]);
  });

  it('assigns every partition, and gives no member two partitions more than another', () => {
    const random = randomOf(7);
    const below = (bound: number): number => Math.floor(random() * bound);
    for (let round = 0; round < 300; round++) {
      const partitions = 1 + below(9);
      const ids = Array.from({ length: 1 + below(20) }, (_, index) => `m${index}`);
      let assignments = new Map<string, ReadonlyMap<string, ReadonlySet<number>>>();
      for (let change = 0; change < 3; change++) {
        const members = ids.slice(below(ids.length)).map((id) => {
          return [id, { topicIds: new Set(['t']), assignment: assignments.get(id) ?? new Map<string, Set<number>>() }] as const;
        });
        const group = {
          members: new Map(members),
          isHomogeneous: below(2) === 0,
          listAssignablePartitions: () => [...Array(partitions).keys()],
        };
        assignments = new Map(assignShareGroupPartitions(group));
        const own = [...assignments.values()].map((assignment) => assignment.get('t') ?? new Set<number>());
        const all = new Set(own.flatMap((indexes) => [...indexes]));
        expect(all.size, `round ${round}`).to.equal(partitions);
        const sizes = own.map(({ size }) => size);
        expect(Math.max(...sizes) - Math.min(...sizes), `round ${round}: ${sizes.join()}`).to.be.at.most(1);
        expect(
          new Map(
            assignShareGroupPartitions({
              ...group,
              members: new Map(members.map(([id, member]) => [id, { ...member, assignment: assignments.get(id) ?? new Map() }])),
            }),
          ),
        ).to.deep.equal(assignments);
      }
    }
  });

  function assign(...args: Parameters<typeof groupOf>) {
    const group = groupOf(...args);
    return plain(
      assignShareGroupPartitions({
        ...group,
        listAssignablePartitions: (topicId) => [...Array(group.getPartitionCount(topicId)).keys()],
      }),
    );
  }

  it('divides all topics together if the members have the same topics, and otherwise each topic', () => {
    expect(assign({ t: 1, u: 1 }, { a: ['t', 'u'], b: ['t', 'u'] })).to.deep.equal({ a: { t: [0] }, b: { u: [0] } });
    expect(assign({ t: 1, u: 1 }, { a: ['t', 'u'], b: ['t'] })).to.deep.equal({ a: { t: [0], u: [0] }, b: { t: [0] } });
  });

  it('deals free partitions in turn', () => {
    expect(assign({ t: 4 }, { a: ['t'], b: ['t'] })).to.deep.equal({ a: { t: [0, 2] }, b: { t: [1, 3] } });
  });

  it('lets members keep partitions within their share, and gives each partition equally many members', () => {
    const two = { a: ['t'], b: ['t'] };

    expect(assign({ t: 2 }, two, { a: { t: [1] }, b: { t: [1] } })).to.deep.equal({ a: { t: [1] }, b: { t: [0] } });
    expect(assign({ t: 4 }, two, { a: { t: [1, 2, 3] } })).to.deep.equal({ a: { t: [1, 2] }, b: { t: [0, 3] } });
    expect(assign({ t: 2 }, { ...two, c: ['t'] }, { a: { t: [0] } })).to.deep.equal({
      a: { t: [0, 1] },
      b: { t: [0] },
      c: { t: [1] },
    });
  });

  it('gives no more partitions to a member whose share is full', () => {
    expect(assign({ t: 4 }, { a: ['t'], b: ['t'] }, { a: { t: [3] } })).to.deep.equal({ a: { t: [0, 3] }, b: { t: [1, 2] } });
  });
});
