import { expect } from 'chai';
import type { Kafka } from '../../src/client/kafka.ts';
import { explainUnknownGroup } from '../../src/inspect/explain/absence.ts';
import { DiagnosisContext } from '../../src/inspect/explain/diagnosis-context.ts';

async function listGuesses(groupId: string, listedGroupIds: readonly string[]) {
  const groups = listedGroupIds.map((id) => ({ groupId: id, groupType: 'classic', groupState: 'Empty', protocolType: '' }));
  const kafka = {
    listBrokerIds: () => Promise.resolve([1]),
    sendToBroker: () => Promise.resolve({ errorCode: 0, groups }),
  };
  return (await explainUnknownGroup(groupId, new DiagnosisContext(kafka as unknown as Kafka))).possibilities;
}

describe('the explanation of an unknown group', () => {
  it('suggests a similar group id', async () => {
    expect(await listGuesses('biling', ['billing', 'shipping'])).to.deep.equal(['The consumer has the group.id billing']);
  });

  it('does not suggest the same id if a first commit has just created the group', async () => {
    expect(await listGuesses('billing', ['billing', 'shipping'])).to.equal(undefined);
  });
});
