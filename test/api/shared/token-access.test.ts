import { expect } from 'chai';
import { canCreateTokenForOwner } from '../../../src/api/shared/token-access.ts';
import { allowingOnly } from '../../support/small-authorizer.ts';
import { userAt } from '../../support/token-broker.ts';

it('A user without ACLs creates tokens for itself, and for others only if there is no authorizer', () => {
  const requester = userAt('alice');
  const bob = userAt('bob').principal;

  expect(canCreateTokenForOwner({ requester, authorizer: allowingOnly() }, requester.principal)).to.equal(true);
  expect(canCreateTokenForOwner({ requester, authorizer: allowingOnly() }, bob)).to.equal(false);
  expect(canCreateTokenForOwner({ requester, authorizer: undefined }, bob)).to.equal(true);
});
