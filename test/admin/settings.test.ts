/** Settings as Apache Kafka describes or refuses them. */
import { expect } from 'chai';
import { listSettings } from '../../src/admin/settings.ts';
import { failureFromErrorCode } from '../../src/cli/client/failure.ts';
import type { Kafka } from '../../src/client/kafka.ts';
import { createProtocolRefusal } from '../../src/client/protocol-errors.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';

const answering = (result: object): Kafka =>
  ({
    supportsApi: () => Promise.resolve(true),
    sendToAnyBroker: () => Promise.resolve({ results: [{ errorCode: ErrorCode.NONE, configs: [], ...result }] }),
  }) as unknown as Kafka;

const config = (name: string, documentation = ''): object => ({
  name,
  documentation,
  configSource: 5,
  configType: 2,
  synonyms: [],
});

describe('the settings of Apache Kafka', () => {
  it('are sorted by name', async () => {
    const configs = ['segment.ms', 'cleanup.policy', 'retention.ms'].map((name) => config(name));
    const settings = await listSettings('topics', 'orders', answering({ configs }));
    expect(settings.map(({ name }) => name)).to.deep.equal(['cleanup.policy', 'retention.ms', 'segment.ms']);
  });

  for (const [html, text] of [
    ['Set <code>acks</code>, see <a href="#x">below</a>.', 'Set acks, see below.'],
    ['One.<p>Two.</p><br/>Three:<ul> <li><b>a</b></li><li>b</li></ul>', 'One. Two. Three: • a • b'],
    ['If a &lt; b &amp;&amp; &lt;code&gt; &quot;c&quot;', 'If a < b && <code> "c"'],
    ['Write <host>:<port> or <a name>, if 1 < 2', 'Write <host>:<port> or <a name>, if 1 < 2'],
  ] as const)
    it(`have the documentation ${text}`, async () => {
      const [setting] = await listSettings('topics', 'orders', answering({ configs: [config('a', html)] }));
      expect(setting?.documentation).to.equal(text);
    });

  it('are not called missing if the user may not read them', async () => {
    const kafka = answering({ errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED, errorMessage: null });
    expect(await listSettings('topics', 'orders', kafka).catch((error: Error) => error.message)).to.match(
      /^the settings of topic orders cannot be read: ACLs do not allow it; allow it/,
    );
  });
});

describe("a refusal with Apache Kafka's dump of the request", () => {
  const dump =
    'Request Request(processor=1, connectionId=127.0.0.1:9092-127.0.0.1:5012-0, session=Session(User:bob), envelope=None)';
  const errorCode = ErrorCode.CLUSTER_AUTHORIZATION_FAILED;

  for (const [end, reason] of [
    ['is not authorized.', 'ACLs do not allow it'],
    ['needs DESCRIBE permission.', 'it needs the permission DESCRIBE on the cluster'],
  ] as const)
    it(`says only that ${reason}`, () => {
      const errorMessage = `${dump} ${end}`;
      expect(createProtocolRefusal('ACLs cannot be listed', { subject: 'ACLs', errorCode, errorMessage }).message).to.equal(
        `ACLs cannot be listed: ${reason}; allow it to the user of this connection, or add this user to super.users`,
      );
      expect(failureFromErrorCode('Broker 1', errorCode, errorMessage).message).to.equal(`Broker 1: ${reason}`);
    });
});
