import { expect } from 'chai';
import { type ConfiguredTopology, configureTopology } from '../../../../src/machine/group/streams/configured-topology.ts';
import type { GroupRequestError } from '../../../../src/machine/group/refusal.ts';
import { type Subtopology, fromTopologyValue } from '../../../../src/machine/group/streams/topology.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { TestTopics } from '../groups.ts';
import { subtopology } from './applications.ts';
import { expectKafkaAnswers } from '../kafka-answers.ts';

function configured(
  topics: Readonly<Record<string, number>>,
  ...subtopologies: Subtopology[]
): ConfiguredTopology | GroupRequestError {
  const known = new TestTopics();
  for (const [name, partitions] of Object.entries(topics)) known.put(name, partitions);
  return configureTopology(fromTopologyValue({ epoch: 0, subtopologies }), known);
}

const created = (found: ConfiguredTopology | GroupRequestError): Record<string, number> =>
  'topicsToCreate' in found ? Object.fromEntries(found.topicsToCreate.map(({ name, partitions }) => [name, partitions])) : {};

const tasksIn = (found: ConfiguredTopology | GroupRequestError): Record<string, number> =>
  Object.fromEntries(
    [...(('subtopologies' in found && found.subtopologies) || [])].map(([id, { taskCount }]) => [id, taskCount]),
  );

const detailOf = (found: ConfiguredTopology | GroupRequestError): string | null | undefined =>
  'notReadyStatus' in found ? found.notReadyStatus?.statusDetail : found.message;

describe('Streams topologies', () => {
  it('give a repartition topic as many partitions as the largest topic that its writers read', () => {
    const found = configured(
      { a: 3, b: 5 },
      subtopology('0', { sourceTopics: ['a'], repartitionSinkTopics: ['r1'] }),
      subtopology('1', { sourceTopics: ['b'], repartitionSinkTopics: ['r1b'] }),
      subtopology('2', { reads: { r1: 0, r1b: 0 }, repartitionSinkTopics: ['r2'], keeps: ['c2'] }),
      subtopology('3', { reads: { r2: 0 }, keeps: ['c3'] }),
    );
    expect(created(found)).to.deep.equal({ r1: 3, r1b: 5, r2: 5, c2: 5, c3: 5 });
    expect(tasksIn(found)).to.deep.equal({ 0: 3, 1: 5, 2: 5, 3: 5 });
  });

  it('give a repartition topic as many partitions as the topic that it is joined with', () => {
    const copartitionGroups = [{ sourceTopics: [0], sourceTopicRegex: [], repartitionSourceTopics: [0] }];
    const joined = (wanted: number) =>
      configured(
        { a: 3, b: 4 },
        subtopology('0', { sourceTopics: ['a'], repartitionSinkTopics: ['r'] }),
        subtopology('1', { sourceTopics: ['b'], reads: { r: wanted }, copartitionGroups }),
      );
    expect(created(joined(0))).to.deep.equal({ r: 4 });
    expect(detailOf(joined(2))).to.equal(
      "Number of partitions [2] of repartition topic [r] doesn't match number of partitions [4] of the source topic.",
    );
  });

  it('have no tasks while joined topics have different numbers of partitions', () => {
    const copartitionGroups = [{ sourceTopics: [0, 1], sourceTopicRegex: [], repartitionSourceTopics: [] }];
    const found = configured({ a: 3, b: 4 }, subtopology('0', { sourceTopics: ['b', 'a'], copartitionGroups }));
    expect(detailOf(found)).to.equal('Following topics do not have the same number of partitions: [{a=3, b=4}]');
    expect(tasksIn(found)).to.deep.equal({});
  });

  it('have no tasks while an internal topic has a wrong number of partitions', () => {
    const found = configured({ a: 3, c: 2 }, subtopology('0', { sourceTopics: ['a'], keeps: ['c'] }));
    expect(detailOf(found)).to.equal('Existing topic c has different number of partitions: expected 3, found 2');
  });

  it('are rejected if they can never have tasks', () => {
    const loop = configured({}, subtopology('0', { reads: { r: 0 }, repartitionSinkTopics: ['r'] }));
    expect(loop).to.deep.include({ error: ErrorCode.STREAMS_INVALID_TOPOLOGY });
    expect(detailOf(loop)).to.contain('There may be loops in the topology');
    expect(detailOf(configured({ a: 1 }, subtopology('0', { sourceTopics: ['a'], reads: { r: 0 } })))).to.contain(
      'never used as a sink',
    );
    expect(detailOf(configured({}, subtopology('7', {})))).to.equal('No source topics found for subtopology 7');
  });

  it('have the same tasks, internal topics and errors as in Apache Kafka', () => {
    expectKafkaAnswers('TopologyAnswers', (input: { topics: Record<string, number>; subtopologies: Subtopology[] }) => {
      const found = configured(input.topics, ...input.subtopologies);
      if ('error' in found) return found;

      const toCreate = found.topicsToCreate.map(({ name, partitions }) => `${name} ${partitions}`);
      const status = found.notReadyStatus && {
        status: found.notReadyStatus.statusCode,
        detail: found.notReadyStatus.statusDetail,
      };
      return { tasks: tasksIn(found), toCreate, ...status };
    });
  });

  it('fail if they join a topic that they do not read, or have a negative number of partitions', () => {
    const nothing = { sourceTopics: [], sourceTopicRegex: [], repartitionSourceTopics: [] };
    const mistakes = [
      { copartitionGroups: [{ ...nothing, sourceTopics: [1] }] },
      { copartitionGroups: [{ ...nothing, repartitionSourceTopics: [0] }] },
      { reads: { r: -1 } },
    ];

    for (const mistake of mistakes) {
      expect(configured({ a: 1 }, subtopology('0', { sourceTopics: ['a'], ...mistake }))).to.include({
        error: ErrorCode.UNKNOWN_SERVER_ERROR,
      });
    }
  });

  it('sort their subtopologies by id', () => {
    const found = configured({ t: 1 }, ...['b', 'p', 'a', 'z'].map((id) => subtopology(id, { sourceTopics: ['t'] })));

    expect(Object.keys(tasksIn(found))).to.deep.equal(['a', 'b', 'p', 'z']);
  });

  it('pass a number of partitions on to earlier subtopologies', () => {
    const found = configured(
      { t: 3 },
      subtopology('0', { reads: { second: 0 } }),
      subtopology('1', { reads: { first: 0 }, repartitionSinkTopics: ['second'] }),
      subtopology('2', { sourceTopics: ['t'], repartitionSinkTopics: ['first'] }),
    );

    expect(created(found)).to.deep.equal({ first: 3, second: 3 });
  });

  it('give joined repartition topics a number of partitions that other fixed topics do not affect', () => {
    const copartitionGroups = [{ sourceTopics: [], sourceTopicRegex: [], repartitionSourceTopics: [0, 1] }];
    const found = configured(
      { a: 2, b: 4 },
      subtopology('0', { sourceTopics: ['a'], repartitionSinkTopics: ['left', 'fixed3'] }),
      subtopology('1', { sourceTopics: ['b'], repartitionSinkTopics: ['right', 'fixed5'] }),
      subtopology('2', { reads: { left: 0, right: 0 }, copartitionGroups }),
      subtopology('3', { reads: { fixed3: 3, fixed5: 5 } }),
    );

    expect(created(found)).to.deep.equal({ left: 4, right: 4, fixed3: 3, fixed5: 5 });
  });
});
