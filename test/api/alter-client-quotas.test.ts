/** AlterClientQuotas through its handler, on a whole broker. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { type Ask, handlersOf } from '../support/handlers.ts';

describe('AlterClientQuotas', () => {
  let broker: Broker;
  let ask: Ask;

  beforeEach(async () => {
    broker = await Broker.start({ port: 0 });
    ask = handlersOf(broker);
  });
  afterEach(() => broker.stop());

  it('returns a result for each entity once its quota is stored, and refuses unknown host names', async () => {
    const ops = [{ key: 'connection_creation_rate', value: 1000, remove: false }];
    const hosts = ['localhost', '10.0.0.1', 'unknown..invalid'];
    const entries = hosts.map((entityName) => ({ entity: [{ entityType: 'ip', entityName }], ops }));
    const answer = await ask('alterClientQuotas', 1, { entries, validateOnly: false });
    const errors = answer.entries.map(({ entity, errorCode }) => [entity[0]?.entityName, errorCode]);
    expect(errors).to.have.deep.members([
      ['localhost', ErrorCode.NONE],
      ['10.0.0.1', ErrorCode.NONE],
      ['unknown..invalid', ErrorCode.INVALID_REQUEST],
    ]);
    expect(broker.services.image.clientQuotas.size).to.equal(2);
  });
});
