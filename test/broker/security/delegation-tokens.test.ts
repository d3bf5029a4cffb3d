/** Expired delegation tokens are removed. The log names their owner, but contains no secrets. */
import { expect } from 'chai';
import { scheduleExpiredTokenRemoval } from '../../../src/broker/security/delegation-tokens.ts';
import { createLogger } from '../../../src/server/logger.ts';
import { TokenBroker } from '../../support/token-broker.ts';

describe('Expired delegation tokens', () => {
  it('are removed at every periodic check until the broker stops', async () => {
    const broker = new TokenBroker({
      'delegation.token.secret.key': 'sesame',
      'delegation.token.expiry.time.ms': '50',
      'delegation.token.expiry.check.interval.ms': '100',
    });
    const lines: string[] = [];
    const { clock } = broker;
    const log = createLogger(clock, (line) => lines.push(line));
    const { tokenId, hmac } = await broker.issue('alice');
    const stop = scheduleExpiredTokenRemoval({ controller: broker.controller, settings: broker.properties, clock, log });
    const remainingAt = async (ms: number): Promise<number> => {
      await clock.advance(ms - clock.now());
      return broker.image.delegationTokens.size;
    };
    expect(await remainingAt(99)).to.equal(1);
    expect(await remainingAt(100)).to.equal(0);
    expect(lines.join('')).to.include(`Delegation token expired for token: ${tokenId} for owner: User:alice`);
    expect(lines.join('')).not.to.include(hmac.toString('base64'));
    await broker.issue('alice');
    stop();
    expect(await remainingAt(1000)).to.equal(1);
  });
});
