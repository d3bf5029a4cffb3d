/** The file of a profile: its forms, its errors, its JSON Schema and its printing. */
import { readFileSync } from 'node:fs';
import { Ajv } from 'ajv';
import { expect } from 'chai';
import { SettingsError } from '../../src/config/settings-error.ts';
import { diffProfiles } from '../../src/profile/differences.ts';
import { formatProfileJsonSchema } from '../../src/profile/format.ts';
import { formatMissingProfileParts, findMissingProfileParts } from '../../src/profile/profile.ts';
import { parseProfile } from '../../src/profile/profile-file.ts';
import { formatProfile } from '../../src/profile/profile-text.ts';
import { PROFILE_SETTINGS } from '../../src/profile/settings.ts';
import { BROKER_CONFIGS } from '../../src/wire/generated/configs.ts';
import { withinCpuTime } from '../support/cpu-time.ts';

/** Never change this file: every later release has to open it. */
const KEPT = readFileSync('test/fixtures/profiles/version-1.json', 'utf8');

const parsed = (content: string | Buffer) => parseProfile(Buffer.from(content), 'p.json').profile;

describe('the file of a profile', () => {
  const fitsSchema = new Ajv({ allowUnionTypes: true, keywords: ['allowComments', 'allowTrailingCommas'] }).compile(
    JSON.parse(formatProfileJsonSchema()) as object,
  );

  it('opens in version 1 with every member, and is printed as it was', () => {
    const profile = parsed(KEPT);
    expect(profile.topics.get('orders')).to.deep.equal({
      partitions: 6,
      replicationFactor: 3,
      configs: new Map([['cleanup.policy', 'compact']]),
    });
    expect(formatMissingProfileParts(findMissingProfileParts(profile))).to.deep.equal([
      'topics: the cluster lists only those that the login may describe',
    ]);
    expect(formatProfile(profile)).to.equal(KEPT.replace(/.*"\$schema".*\n/, ''));
    expect(fitsSchema(JSON.parse(KEPT))).to.equal(true);
  });

  it('is printed in one order, and keeps an empty list of ACLs', () => {
    const profile = parsed(KEPT);
    const reversed = {
      ...profile,
      topics: new Map([...profile.topics].reverse()),
      acls: profile.acls?.toReversed(),
      quotas: profile.quotas.toReversed(),
    };
    expect(formatProfile(reversed)).to.equal(formatProfile(profile));
    expect(parsed(formatProfile(parsed('{"acls":[]}'))).acls).to.deep.equal([]);
    expect(parsed(formatProfile(parsed('{}'))).acls).to.equal(undefined);
  });

  const edited = `// production\n${KEPT.replace('\\u00fc', 'ü').replaceAll(/\n *[}\]]/g, ', /* last */$&')}`;
  for (const [form, bytes] of Object.entries({
    'comments and trailing commas': edited,
    'a byte-order mark': `\ufeff${edited}`,
    'CR as line ends': edited.replaceAll('\n', '\r'),
    "PowerShell's UTF-16 and CRLF": Buffer.from(`\ufeff${edited.replaceAll('\n', '\r\n')}`, 'utf16le'),
    'big-endian UTF-16': Buffer.from(`\ufeff${edited}`, 'utf16le').swap16(),
  }))
    it(`may have ${form}`, () => expect(parsed(bytes)).to.deep.equal(parsed(KEPT)));

  it('keeps all digits of numbers, and names that JavaScript reserves', () => {
    const text =
      '{"settings":{"log.retention.ms":9223372036854775807,"delete.topic.enable":false},"topics":{"__proto__":2,"constructor":{},"9":1,"10":1}}';
    const { settings, topics } = parsed(formatProfile(parsed(text)));
    expect([...settings.values()]).to.deep.equal(['false', '9223372036854775807']);
    expect([...topics.keys()]).to.deep.equal(['10', '9', '__proto__', 'constructor']);
    expect(fitsSchema(JSON.parse(text))).to.equal(true);
  });

  it('opens as the manual shows it', () => {
    const page = readFileSync('docs/reference/profile.md', 'utf8');
    const [, example = ''] = /```jsonc profile\n([^`]*)/.exec(page) ?? [];
    expect(parsed(example).acls?.[0]).to.include({ patternType: 'LITERAL', permissionType: 'ALLOW', host: '*' });
    expect(() => parsed(example.replace('policy', 'polcy'))).to.throw(`p.json${/^production\.json(:5:.*)/m.exec(page)?.[1]}`);
  });

  const acl = '"principal":"User:a","resourceName":"x"';
  for (const [text, message] of [
    ['[]', '1:1: write an object, not a list'],
    ['{\r\n  "topcs": {}}', '2:3: topcs: this name is unknown; did you mean topics?'],
    ['{"constructor":1}', '1:2: constructor: this name is unknown; use $schema, version'],
    ['{"new":1,"version":2}', '1:10: version: this Blumfeld reads format 1, not 2; update Blumfeld'],
    ['{"release":4.1}', '1:2: release: write a release such as "kafka:4.1", not 4.1'],
    ['{"topics":{"a":0}}', '1:12: topics.a: write a whole number from 1 to 2147483647, not 0'],
    ['{"settings":{"log.dirs":"x"}}', '1:14: settings.log.dirs: a profile has only settings that clients notice'],
    ['{"acls":null}', '1:2: acls: write a list, not null'],
    [`{"acls":[\n {${acl}}]}`, '2:2: acls[0]: add resourceType and operation'],
    ['{"acls":[{"operation":"REED"}]}', '1:11: acls[0].operation: "REED" is not valid; did you mean READ?'],
    ['{"acls":[{"principal":"a"}]}', '1:11: acls[0].principal: write a principal such as "User:billing", not "a"'],
  ] as const)
    it(`is refused, also by the JSON Schema, at ${message}`, () => {
      expect(() => parsed(text)).to.throw(SettingsError, `p.json:${message}`);
      expect(fitsSchema(JSON.parse(text))).to.equal(false);
    });

  for (const [text, message] of [
    ['\ufeff\n', ' the file is empty'],
    [Buffer.from('{\n"ü":1}', 'latin1'), ' the file is not valid UTF-8 in line 2'],
    ['['.repeat(100_000), ' Document nesting depth'],
    ['{"brokers":1\n "topics":{}}', '2:2: this is not JSON'],
    ['{"topics":{"a":1,\n"a":2}}', '2:1: topics.a: this name appears twice'],
    ['{"topics":{"../\\u001b":1}}', '1:12: topics.../?: Topic name is invalid'],
    ['{"topics":{"__consumer_offsets":1}}', '1:12: topics.__consumer_offsets: brokers create this topic themselves'],
    ['{"brokers":1,"topics":{"a":{"replicationFactor":2}}}', '1:29: topics.a.replicationFactor: 2 replicas need as many brokers'],
    ['{"settings":{"num.partitions":"1k"}}', '1:14: settings.num.partitions: Invalid value 1k'],
    [`{"settings":{"super.users":"\${env:X}"}}`, '1:14: settings.super.users: a profile cannot use a config provider'],
    ['{"settings":{"super.users":"User:a\\nlog.dirs=x"}}', '1:14: settings.super.users: the value contains a line break'],
    [`{"acls":[{${acl},"resourceType":"CLUSTER","operation":"ALL"}]}`, '1:10: acls[0]: write "kafka-cluster"'],
    ['{"topics":{"a.b":1,\n"a_b":1}}', '2:1: topics.a_b: the name collides with a.b'],
    ['{"settings":{"super.users":"User:a; b"}}', '1:14: settings.super.users: write User:b'],
    ['{"quotas":[{"user":"a","values":{}},\n{"values":{},"user":"a"}]}', '2:1: quotas[1]: quotas[0] is for the same clients'],
    ['{"quotas":[{"values":{}}]}', '1:12: quotas[0]: name a user'],
    ['{"quotas":[{"ip":null,"values":{"producer_byte_rate":1}}]}', '1:12: quotas[0]: producer_byte_rate is a quota of a user'],
    [
      '{"schemas":{"subjects":{"s":{"versions":[{"schema":{}},\n{"schema":{},"version":1}]}}}}',
      '2:1: schemas.subjects.s.versions[1]: version 1 follows',
    ],
  ] as const)
    it(`is refused with p.json:${message}`, () => expect(() => parsed(text)).to.throw(SettingsError, `p.json:${message}`));

  it("may spell names as Kafka's tools do", () => {
    const text = `{"acls":[{${acl},"resourceType":"TransactionalId","operation":"Write","permissionType":"Deny"}]}`;
    expect(parsed(text).acls?.[0]).to.include({ resourceType: 'TRANSACTIONAL_ID', operation: 'WRITE', permissionType: 'DENY' });
    expect(fitsSchema(JSON.parse(text))).to.equal(true);
  });

  for (const [opening, closing, message] of [
    ['[', ']', '1:1: write an object, not a list'],
    ['{"data":{"rows":[', ']}}', '1:2: data: this name is unknown'],
    ['{"topics":[', ']}', '1:2: topics: write an object, not a list'],
    ['{"acls":[', ']}', '1:11: acls[0].id: this name is unknown'],
  ])
    it(
      `is refused by its beginning if 54 MB follow ${opening}`,
      withinCpuTime(3000, () => {
        expect(() => parsed(`${opening}${'{"id":1},'.repeat(6e6)}${closing}`)).to.throw(SettingsError, `p.json:${message}`);
      }),
    );

  it('is accepted wherever the check of its beginning cuts it', () => {
    const rest = `"acls":[/* first */{${acl},"resourceType":"TOPIC","operation":"READ"}],"quotas":[{"values":{},"user":"a"}]}`;
    for (let length = 0; length < rest.length; length++)
      expect(parsed('{'.padEnd(256 * 1024 - length) + rest).acls).to.have.length(1);
  });

  it('can set no path, listener, URL, class or secret', () => {
    const unsafe = BROKER_CONFIGS.filter(
      ({ name, type }) =>
        type === 'CLASS' || type === 'PASSWORD' || /dir|listener|url|class|ssl|sasl|provider|assignors/.test(name),
    );
    expect(unsafe.filter(({ name }) => PROFILE_SETTINGS.has(name))).to.deep.equal([]);
  });

  it(
    'is read, printed and compared in linear time',
    withinCpuTime(5000, () => {
      const names = Array.from({ length: 10_000 }, (_, index) => `topic-${index}`);
      const topics = Object.fromEntries(names.map((name) => [name, { partitions: 10, configs: { 'retention.ms': 5 } }]));
      const acls = names.map((name) => ({
        principal: `User:${name}`,
        resourceType: 'TOPIC',
        resourceName: name,
        operation: 'READ',
      }));
      const profile = parsed(JSON.stringify({ topics, acls }));
      expect(diffProfiles(profile, parsed(formatProfile(profile))).changes).to.deep.equal([]);
    }),
  );
});
