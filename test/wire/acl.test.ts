import { expect } from 'chai';
import {
  type Acl,
  type AclFilter,
  AclOperation,
  ACL_FILTER_ANY,
  compareAcls,
  matchesFilter,
  findEnumName,
  PatternType,
  PermissionType,
  ResourceType,
} from '../../src/wire/acl.ts';

const ACL: Acl = {
  resourceType: ResourceType.GROUP,
  resourceName: 'orders',
  patternType: PatternType.LITERAL,
  principal: 'User:alice',
  host: '10.0.0.1',
  operation: AclOperation.WRITE,
  permissionType: PermissionType.DENY,
};
const EVERYTHING: AclFilter = {
  resourceTypeFilter: ACL_FILTER_ANY,
  resourceNameFilter: null,
  patternTypeFilter: ACL_FILTER_ANY,
  principalFilter: null,
  hostFilter: null,
  operation: ACL_FILTER_ANY,
  permissionType: ACL_FILTER_ANY,
};

describe('ACLs', () => {
  it('are ordered by each field, with longer names before their prefixes', () => {
    const laterValues = {
      resourceType: 4,
      resourceName: 'order',
      patternType: 4,
      operation: 5,
      principal: 'User:bob',
      host: '10.0.0.2',
      permissionType: 3,
    };
    const ascending = [
      ACL,
      ...Object.entries(laterValues)
        .map(([name, value]) => ({ ...ACL, [name]: value }))
        .toReversed(),
    ];

    for (const [i, first] of ascending.entries())
      for (const [j, second] of ascending.entries()) expect(Math.sign(compareAcls(first, second))).to.equal(Math.sign(i - j));
  });

  it('match a filter only if each given field is equal', () => {
    expect(matchesFilter(ACL, EVERYTHING)).to.equal(true);
    for (const [field, same, ...others] of [
      ['resourceTypeFilter', 3, 0, 2, 4],
      ['resourceNameFilter', 'orders', 'order', '*'],
      ['patternTypeFilter', 3, 0, 4],
      ['principalFilter', 'User:alice', 'User:*'],
      ['hostFilter', '10.0.0.1', '*'],
      ['operation', 4, 2, 5],
      ['permissionType', 2, 3],
    ] as const) {
      const matching = [same, ...others].filter((value) => matchesFilter(ACL, { ...EVERYTHING, [field]: value }));
      expect(matching, field).to.deep.equal([same]);
    }
  });

  it('match the pattern type MATCH if they apply to the name', () => {
    const names = ['orders', 'order', 'orders-eu', '*'];
    const matching = (patternType: number, resourceNameFilter: string | null) =>
      names.filter((resourceName) =>
        matchesFilter(
          { ...ACL, patternType, resourceName },
          { ...EVERYTHING, patternTypeFilter: PatternType.MATCH, resourceNameFilter },
        ),
      );

    expect(matching(PatternType.LITERAL, 'orders')).to.deep.equal(['orders', '*']);
    expect(matching(PatternType.PREFIXED, 'orders')).to.deep.equal(['orders', 'order']);
    expect(matching(PatternType.LITERAL, null)).to.deep.equal(names);
  });

  it('have a name for each known id', () => {
    expect([0, 2, 3, 4].map((id) => findEnumName(PermissionType, id))).to.deep.equal(['UNKNOWN', 'DENY', 'ALLOW', 'UNKNOWN']);
  });
});
