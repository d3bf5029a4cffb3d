/** What the broker remembers of the clients of group members. */
import { expect } from 'chai';
import { trackMemberId, getConnectionActivity } from '../../src/lab/client-notes.ts';

describe('The members of a connection', () => {
  it('take little memory, even if a client invents them', () => {
    const connection = {};
    for (const id of ['x'.repeat(30_000), 'real', ...Array.from({ length: 1000 }, (_unused, i) => `invented-${i}`)])
      trackMemberId(connection, id);
    expect(getConnectionActivity(connection).memberIds?.size).to.equal(100);
    expect([...(getConnectionActivity(connection).memberIds ?? [])][0]).to.equal('real');
  });
});
