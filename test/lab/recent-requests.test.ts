/** The limit on the memory of recorded requests. */
import { expect } from 'chai';
import type { RecordedRequest } from '../../src/lab/requests/recorded-request.ts';
import { RecentRequestBuffer } from '../../src/lab/requests/recording.ts';

const createRequest = () => ({ keptBytes: 10 }) as RecordedRequest;

describe('The recent requests', () => {
  it('count a response only while its request is kept', () => {
    const buffer = new RecentRequestBuffer(2, 100);
    const evictedRequest = createRequest();
    const latestRequest = createRequest();
    for (const request of [evictedRequest, createRequest(), latestRequest]) buffer.add(request);

    buffer.countResponseBytes(evictedRequest, 1000);
    expect(buffer.requests).to.have.length(2);
    buffer.countResponseBytes(latestRequest, 1000);
    expect(buffer.requests).to.have.length(1);
  });
});
