/**
 * Assignments of replicas to log directories. All assignments of one turn of the event loop share a request, and failures are
 * reported.
 */
import { expect } from 'chai';
import { ControllerUnavailable } from '../../../src/host/metadata/controller.ts';
import { ReplicaAssignments } from '../../../src/host/metadata/replica-assignments.ts';
import type { MetadataLog } from '../../../src/host/metadata/metadata-log.ts';
import { MetadataImage } from '../../../src/machine/metadata/image.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';

interface Asked {
  readonly assignments: readonly { readonly partitionIndex: number; readonly directoryId: string }[];
}

function started(answer: (asked: Asked) => Promise<readonly number[]>) {
  const ends: (() => void)[] = [];
  const asked: Asked[] = [];
  const controller = {
    nodeId: 1,
    isClosed: false,
    image: new MetadataImage(),
    onChange: () => undefined,
    submit: (_operation: string, request: Asked) => {
      asked.push(request);
      return answer(request);
    },
  };
  const clock = { endOfTurn: (run: () => void) => void ends.push(run) };
  const warnings: string[] = [];
  const assignments = new ReplicaAssignments(clock, controller as unknown as MetadataLog, (line) => warnings.push(line));
  const assign = (partitionIndex: number, directoryId: string) =>
    assignments.assign({ topicId: 'topic', partitionIndex, directoryId });
  const endTurn = (): void => {
    for (const run of ends.splice(0)) run();
  };
  return { controller, asked, assignments, assign, endTurn, warnings };
}

describe('directory assignments', () => {
  it('are sent together at the end of the turn, with only the latest one for each replica', async () => {
    const { asked, assign, endTurn, assignments } = started(({ assignments: sent }) =>
      Promise.resolve(sent.map(({ partitionIndex }) => partitionIndex)),
    );
    const results = [assign(0, 'a'), assign(7, 'a'), assign(0, 'b')];
    endTurn();
    expect(await Promise.all(results)).to.deep.equal([0, 7, 0]);
    await assignments.waitUntilSent();
    expect(asked.map((one) => one.assignments.map(({ directoryId }) => directoryId))).to.deep.equal([['b', 'a']]);
  });

  it('resolve with undefined if the metadata log has failed or is stopped', async () => {
    const { controller, assign, endTurn, assignments } = started(() => Promise.reject(new Error('the metadata log is stopped')));
    const results = assign(0, 'a');
    controller.isClosed = true;
    endTurn();
    expect(await results).to.equal(undefined);
    await assignments.waitUntilSent();
  });

  it('are sent again if no controller has responded, unless a later one has replaced them', async () => {
    const { asked, assign, endTurn, assignments, warnings } = started(({ assignments: sent }) =>
      asked.length === 1 ? Promise.reject(new ControllerUnavailable('no controller')) : Promise.resolve(sent.map(() => 0)),
    );
    const first = [assign(0, 'a'), assign(1, 'a')];
    endTurn();
    const later = assign(1, 'b');
    expect(await Promise.all(first)).to.deep.equal([ErrorCode.REQUEST_TIMED_OUT, ErrorCode.REQUEST_TIMED_OUT]);
    await new Promise(setImmediate);
    endTurn();
    expect(await later).to.equal(ErrorCode.NONE);
    await assignments.waitUntilSent();
    const places = asked.map((one) => one.assignments.map(({ partitionIndex, directoryId }) => partitionIndex + directoryId));
    expect(places).to.deep.equal([
      ['0a', '1a'],
      ['1b', '0a'],
    ]);
    expect(warnings).to.deep.equal(['the directories of 2 replicas are not recorded yet, and are sent again: no controller']);
  });

  it('resolve with undefined after an unexpected error, which `settled` throws', async () => {
    const { assign, endTurn, assignments } = started(() => {
      throw new TypeError('no such directory');
    });
    const results = assign(0, 'a');
    endTurn();
    const failed = assignments.waitUntilSent().then(
      () => null,
      (error: unknown) => String(error),
    );
    expect(await results).to.equal(undefined);
    expect(await failed).to.equal('TypeError: no such directory');
  });
});
