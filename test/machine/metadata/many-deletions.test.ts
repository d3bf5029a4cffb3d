import { expect } from 'chai';
import type { TopicImage } from '../../../src/machine/metadata/topic-image.ts';
import { MetadataChanges } from '../../../src/machine/metadata/metadata-change.ts';

describe('a batch that deletes many topics', () => {
  it('looks at each change only a few times', () => {
    const changes = new MetadataChanges();
    let looks = 0;
    const other = new Proxy({ kind: 'clientQuotasChanged' } as const, { has: () => ++looks < 0 });
    changes.add(other);
    for (let i = 0; i < 1000; i++) changes.onTopicDeleted({ name: `topic-${i}` } as TopicImage);
    expect(changes.list.length).to.equal(1001);
    expect(looks).to.be.below(5);
  });
});
