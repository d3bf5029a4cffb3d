/** What the index of ACLs remembers, so that decisions stay fast and its memory is bounded. */
import { expect } from 'chai';
import { AclIndex, MAX_CACHE_ENTRIES, toAclKey, toIndexedAcl } from '../../src/security/acl-index.ts';
import { AclOperation, PatternType, PermissionType, ResourceType } from '../../src/wire/acl.ts';

describe('The index of ACLs', () => {
  const acl = toIndexedAcl({
    resourceType: ResourceType.TOPIC,
    resourceName: 'orders',
    patternType: PatternType.LITERAL,
    principal: 'User:alice',
    host: '*',
    operation: AclOperation.READ,
    permissionType: PermissionType.ALLOW,
  });

  it('forgets a principal with its last ACL, and ignores the removal of an unknown ACL', () => {
    const keys = [toAclKey(acl.principal, acl.host)];
    const index = new AclIndex();
    index.add(acl);

    index.remove({ ...acl, principal: 'User:bob' });
    expect(index.filterKeysThatHaveAcls(keys)).to.deep.equal(keys);
    index.remove(acl);
    expect(index.filterKeysThatHaveAcls(keys)).to.deep.equal([]);
  });

  it('remembers the patterns of a limited number of names', () => {
    const index = new AclIndex();
    const patterns = index.findMatchingPatterns('orders');

    for (let i = 1; i < MAX_CACHE_ENTRIES; i++) index.findMatchingPatterns(String(i));
    expect(index.findMatchingPatterns('orders')).to.equal(patterns);
    index.findMatchingPatterns('one more');
    expect(index.findMatchingPatterns('orders')).to.not.equal(patterns);
  });
});
