import { expect } from 'chai';
import { GroupWorkerThread } from '../../../src/host/groups/group-thread.ts';
import { serveGroupWorkerTasks } from '../../../src/host/groups/group-work.ts';
import { createInlineThreads } from '../../../src/world/inline-threads.ts';
import type { Thread } from '../../../src/world/threads.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';

describe('GroupWorkerThread', () => {
  it('starts a thread for the first computation, and ends the thread after an idle minute', async () => {
    const clock = new VirtualClock();
    const threads = createInlineThreads(clock, serveGroupWorkerTasks);
    let started = 0;
    let ended = 0;
    const counted = {
      start: (): Thread => {
        started++;
        const thread = threads.start();
        return { ...thread, end: () => (ended++, thread.end()) };
      },
    };
    const thread = new GroupWorkerThread(counted, clock);
    const invalid = thread.run({ kind: 'check', expression: '(' });
    const matched = thread.run({ kind: 'match', expression: 'a+', topics: 'a\naa\nb' });
    await clock.advance(1);
    expect(await invalid).to.equal('missing closing )');
    expect(await matched).to.equal('a\naa');
    expect([started, ended]).to.deep.equal([1, 0]);
    await clock.advance(60_000);
    expect([started, ended]).to.deep.equal([1, 1]);
  });

  it('resolves with undefined if the thread fails, and starts a new thread for the next computation', async () => {
    let fail: (reason: Error) => void = () => undefined;
    let started = 0;
    const dead: Thread = {
      post: () => undefined,
      onMessage: () => undefined,
      onEnd: (listener) => void (fail = listener),
      end: () => Promise.resolve(),
    };
    const thread = new GroupWorkerThread({ start: () => (started++, dead) }, new VirtualClock());
    const lost = thread.run({ kind: 'check', expression: 'a' });
    fail(new Error('out of memory'));
    expect(await lost).to.equal(undefined);
    const unfinished = thread.run({ kind: 'check', expression: 'a' });
    thread.terminate();
    expect(await unfinished).to.equal(undefined);
    expect(started).to.equal(2);
  });
});
