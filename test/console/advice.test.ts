import { expect } from 'chai';
import { buildClientAdvice } from '../../src/console/requests/advice.ts';

const many = (api: string, everyMs: number, bytes: number) =>
  Array.from({ length: 30 }, (_, index) => ({
    api,
    timeMs: 100_000 - index * everyMs,
    requestBytes: bytes,
    responseBytes: bytes,
  }));

describe('advice for clients', () => {
  it('names settings that cause data loss or load in production', () => {
    expect(buildClientAdvice(many('Produce', 5, 150), { request: { acks: 1 } }).join(' '))
      .to.include('acks=all')
      .and.include('linger.ms');
    expect(buildClientAdvice(many('Fetch', 5, 80), undefined).join(' ')).to.include('fetch.min.bytes');
    expect(buildClientAdvice([], { request: { acks: 0 } }).join(' ')).to.include('acks=0');
  });

  it('is empty for well-configured clients and for few requests', () => {
    expect(buildClientAdvice([...many('Produce', 5, 5000), ...many('Fetch', 500, 80)], { request: { acks: -1 } })).to.deep.equal(
      [],
    );
    expect(buildClientAdvice(many('Produce', 5, 150).slice(0, 5), undefined)).to.deep.equal([]);
  });
});
