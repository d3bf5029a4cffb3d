/** Tests each rule of StandardAuthorizer, and compares its decisions with a linear search through all ACLs. */
import { expect } from 'chai';
import type { Authorizer } from '../../src/api/authorizer.ts';
import { type AuthorizerOptions, readAuthorizerSettings, StandardAuthorizer } from '../../src/security/authorizer.ts';
import { type Acl, AclOperation, ResourceType } from '../../src/wire/acl.ts';
import type { Requester } from '../../src/wire/requester.ts';
import { randomOf, SEED } from '../support/property.ts';

const { READ, WRITE, DELETE, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS } = AclOperation;
const { TOPIC, GROUP } = ResourceType;
const LITERAL = 3;
const PREFIXED = 4;
const DENY = 2;
const ALLOW = 3;
const ALL = 2;

const ONE: Acl = {
  resourceType: TOPIC,
  resourceName: 'orders',
  patternType: LITERAL,
  principal: 'User:alice',
  host: '*',
  operation: READ,
  permissionType: ALLOW,
};

const lines: string[] = [];
const log: AuthorizerOptions['log'] = {
  isLevelEnabled: (level) => level === 'INFO',
  info: (line) => void lines.push(line),
  debug: (line) => void lines.push(line),
};

function authorizerWith(acls: readonly Partial<Acl>[], over: Partial<AuthorizerOptions> = {}): StandardAuthorizer & Authorizer {
  const authorizer = new StandardAuthorizer({ superUsers: new Set(), allowsWithoutAcl: false, log, ...over });
  for (const [i, acl] of acls.entries()) authorizer.put(String(i), { ...ONE, ...acl });
  return authorizer;
}

const from = (name: string, host = '127.0.0.1'): Requester => {
  return { principal: { type: 'User', name }, host, listenerName: 'PLAINTEXT', securityProtocol: 0 };
};

const alice = from('alice');

function may(authorizer: Authorizer, operation: AclOperation, name = 'orders', requester = alice): boolean {
  return authorizer.allowed(requester, operation, TOPIC, [name]).has(name);
}

describe('StandardAuthorizer', () => {
  it('applies an ALLOW only to its principal, host, operation and resource', () => {
    const authorizer = authorizerWith([{ host: '10.0.0.1' }]);
    expect(may(authorizer, READ)).to.equal(false);
    expect(may(authorizer, READ, 'orders', from('alice', '10.0.0.1'))).to.equal(true);
    expect(may(authorizer, READ, 'orders', from('bob', '10.0.0.1'))).to.equal(false);
    expect(may(authorizer, WRITE, 'orders', from('alice', '10.0.0.1'))).to.equal(false);
    expect(may(authorizer, READ, 'orders2', from('alice', '10.0.0.1'))).to.equal(false);
  });

  it('applies an ACL to its address in every spelling', () => {
    for (const [host, clientHost] of [
      ['::1', '::1'],
      ['2001:DB8::A', '2001:db8:0:0:0:0:0:a'],
      ['::ffff:10.0.0.1', '10.0.0.1'],
      ['010.0.0.1', '::ffff:10.0.0.1'],
      ['fe80::1%2', 'fe80::1%eth0'],
    ] as const) {
      const authorizer = authorizerWith([{}, { host, permissionType: DENY }]);

      expect(may(authorizer, READ, 'orders', from('alice', clientHost)), host).to.equal(false);
      expect(may(authorizer, READ, 'orders', from('alice', '10.0.0.2')), host).to.equal(true);
    }
  });

  it('applies ACL changes immediately, even if many prefixes match', () => {
    const prefixes = Array.from({ length: 20 }, (_, index) => 'orders-of-everybody'.slice(0, index + 1));
    const authorizer = authorizerWith(
      prefixes.map((resourceName) => ({ resourceName, patternType: PREFIXED, operation: WRITE })),
    );
    const name = 'orders-of-everybody';
    expect([may(authorizer, READ, name), may(authorizer, WRITE, name)]).to.deep.equal([false, true]);
    authorizer.put('more', { ...ONE, resourceName: 'or', patternType: PREFIXED });
    expect([may(authorizer, READ, name), may(authorizer, READ, name, from('bob'))]).to.deep.equal([true, false]);
    authorizer.put('less', { ...ONE, resourceName: 'o', patternType: PREFIXED, permissionType: DENY });
    expect(may(authorizer, READ, name)).to.equal(false);
    authorizer.put('less', undefined);
    authorizer.put('more', undefined);
    expect([may(authorizer, READ, name), may(authorizer, WRITE, name)]).to.deep.equal([false, true]);
  });

  it('lets a DENY override every ALLOW', () => {
    const authorizer = authorizerWith([
      { operation: ALL },
      { principal: 'User:*', patternType: PREFIXED, resourceName: 'or', permissionType: DENY },
    ]);
    expect(may(authorizer, READ)).to.equal(false);
    expect(may(authorizer, WRITE)).to.equal(true);
  });

  it('allows DESCRIBE if READ, WRITE, DELETE or ALTER is allowed, and DESCRIBE_CONFIGS if ALTER_CONFIGS is', () => {
    for (const operation of [READ, WRITE, DELETE, AclOperation.ALTER]) {
      expect(may(authorizerWith([{ operation }]), DESCRIBE), String(operation)).to.equal(true);
    }
    expect(may(authorizerWith([{ operation: ALTER_CONFIGS }]), DESCRIBE_CONFIGS)).to.equal(true);
    expect(may(authorizerWith([{ operation: ALTER_CONFIGS }]), DESCRIBE)).to.equal(false);
    const denied = authorizerWith([{ operation: READ, permissionType: DENY }, { operation: DESCRIBE }]);
    expect(may(denied, DESCRIBE)).to.equal(true);
  });

  it('denies access to resources without an ACL, unless allow.everyone.if.no.acl.found is true', () => {
    const acls = [{ resourceName: 'payments', principal: 'User:bob' }];
    expect(may(authorizerWith(acls), READ)).to.equal(false);
    const open = authorizerWith(acls, { allowsWithoutAcl: true });
    expect(may(open, READ)).to.equal(true);
    expect(may(open, READ, 'payments')).to.equal(false);
  });

  it('allows super users to do everything', () => {
    const acls = [{ permissionType: DENY, operation: ALL }];
    expect(may(authorizerWith(acls, { superUsers: new Set(['User:alice']) }), READ)).to.equal(true);
  });

  it('matches IPv4 and IPv6 address ranges', () => {
    const authorizer = authorizerWith([{ host: '10.1.0.0/16' }, { host: '2001:db8::/33' }]);
    const reads = (host: string): boolean => may(authorizer, READ, 'orders', from('alice', host));
    expect(['10.1.0.0', '10.1.255.255', '::ffff:10.1.2.3', '2001:db8:7fff::1'].filter((host) => !reads(host))).to.deep.equal([]);
    expect(['10.2.0.0', '0.0.0.0', '2001:db8:8000::1', '::1'].filter(reads)).to.deep.equal([]);
  });

  it("logs denied operations in Apache Kafka's format", () => {
    lines.length = 0;
    const authorizer = authorizerWith([{ permissionType: DENY }]);
    authorizer.allowed(alice, READ, TOPIC, ['orders', 'orders'], { apiName: 'Fetch' });
    authorizer.allowed(alice, READ, GROUP, ['g'], { apiName: 'JoinGroup' });
    authorizer.allowed(alice, READ, GROUP, ['g'], { apiName: 'ListGroups', kind: 'optionalPermission' });
    expect(lines).to.deep.equal([
      'Principal = User:alice is Denied operation = READ from host = 127.0.0.1 on resource = Topic:LITERAL:orders for request = Fetch ' +
        'with resourceRefCount = 2 based on rule MatchingAcl(acl=StandardAcl[resourceType=TOPIC, resourceName=orders, ' +
        'patternType=LITERAL, principal=User:alice, host=*, operation=READ, permissionType=DENY])',
      'Principal = User:alice is Denied operation = READ from host = 127.0.0.1 on resource = Group:LITERAL:g for request = JoinGroup ' +
        'with resourceRefCount = 1 based on rule DefaultDeny',
    ]);
  });

  describe('asked for any resource of a type', () => {
    const writesAny = (...acls: readonly Partial<Acl>[]): boolean =>
      authorizerWith(acls.map((acl) => ({ operation: WRITE, ...acl }))).allowsAny(alice, WRITE, TOPIC);
    const deny = { permissionType: DENY };
    const prefix = { patternType: PREFIXED };

    it('allows it with ZooKeeper if resources without an ACL are open, unless all are denied', () => {
      const writesAnyWith = (acl: Partial<Acl>, hasZooKeeper: boolean): boolean =>
        authorizerWith([{ resourceName: '*', ...acl }], { allowsWithoutAcl: true, hasZooKeeper }).allowsAny(alice, WRITE, TOPIC);

      expect(writesAnyWith({ operation: READ }, false)).to.equal(false);
      expect(writesAnyWith({ operation: READ }, true)).to.equal(true);
      expect(writesAnyWith({ operation: WRITE, ...deny }, true)).to.equal(false);
    });

    it('respects super users, ALL, address ranges and the type of a pattern', () => {
      expect(authorizerWith([], { superUsers: new Set(['User:alice']) }).allowsAny(alice, WRITE, TOPIC)).to.equal(true);
      expect(authorizerWith([{}], { hasZooKeeper: true }).allowsAny(alice, WRITE, TOPIC)).to.equal(false);
      expect(writesAny({ operation: ALL })).to.equal(true);
      for (const host of ['10.0.0.0/8', 'invalid/8']) expect(writesAny({ host }), host).to.equal(false);
      expect(writesAny({}, { ...deny, ...prefix })).to.equal(false);

      const deniedPrefixes = ['*', 'h'].map((resourceName) => ({ ...deny, ...prefix, resourceName }));
      expect(writesAny({ resourceName: '*' }, ...deniedPrefixes)).to.equal(true);
    });

    it('ignores an ALLOW that a DENY overrides', () => {
      expect(writesAny()).to.equal(false);
      expect(writesAny({})).to.equal(true);
      expect(writesAny({}, deny)).to.equal(false);
      expect(writesAny({}, { ...deny, ...prefix, resourceName: 'ord' })).to.equal(false);
      expect(writesAny({ ...prefix }, deny)).to.equal(true);
      expect(writesAny({ resourceName: '*' }, { ...deny, ...prefix, resourceName: 'o' })).to.equal(true);
      expect(writesAny({}, { ...deny, resourceName: '*' })).to.equal(false);
      expect(writesAny({ operation: READ })).to.equal(false);
    });
  });

  it(`makes the same decisions as a linear search while ACLs are added and removed (SEED=${SEED})`, () => {
    const random = randomOf(SEED);
    const oneOf = <T>(values: readonly T[]): T => values[Math.floor(random() * values.length)] as T;
    const names = ['a', 'ab', 'abc', 'abd', 'b', 'ba', 'abcabc', 'b.c', 'aa'];
    const principals = ['User:a', 'User:b', 'User:*'];
    const hosts = ['*', '127.0.0.1', '10.0.0.0/8'];
    const operations = [ALL, READ, WRITE, DESCRIBE, ALTER_CONFIGS, DESCRIBE_CONFIGS];
    const kept = new Map<string, Acl>();
    const authorizer = authorizerWith([]);
    for (let i = 0; i < 2000; i++) {
      const id = String(Math.floor(random() * 30));
      const acl: Acl = {
        resourceType: TOPIC,
        resourceName: oneOf([...names, '*']),
        patternType: oneOf([LITERAL, PREFIXED]),
        principal: oneOf(principals),
        host: oneOf(hosts),
        operation: oneOf(operations),
        permissionType: oneOf([ALLOW, ALLOW, DENY]),
      };
      if (kept.delete(id)) authorizer.put(id, undefined);
      else {
        kept.set(id, acl);
        authorizer.put(id, acl);
      }
      const requester = from(oneOf(['a', 'b', 'c']), oneOf(['127.0.0.1', '10.1.1.1']));
      const name = oneOf(names);
      const operation = oneOf([READ, WRITE, DESCRIBE, DESCRIBE_CONFIGS]);
      const wanted = searched([...kept.values()], requester, operation, name);
      expect(may(authorizer, operation, name, requester), JSON.stringify([i, requester, operation, name])).to.equal(wanted);
    }
  });

  it('opens a resource again when its last ACL is removed, if resources without an ACL are open', () => {
    const authorizer = authorizerWith([{ principal: 'User:bob' }], { allowsWithoutAcl: true });
    expect(may(authorizer, READ)).to.equal(false);
    authorizer.put('0', undefined);
    expect(may(authorizer, READ)).to.equal(true);
  });

  it('does not apply the wildcard to a longer name that begins with it', () => {
    expect(may(authorizerWith([{ resourceName: '*' }]), READ, '*a')).to.equal(false);
  });

  it('reports only the denials that refuse a client, with the first matching DENY', () => {
    const authorizer = authorizerWith([READ, ALL, READ].map((operation) => ({ operation, permissionType: DENY })));
    const denials: unknown[] = [];
    authorizer.onDenial(
      ({ apiName, name, matchedDenyAcl }) => void denials.push([apiName, name, matchedDenyAcl && [matchedDenyAcl.operation]]),
    );

    for (const kind of ['optionalPermission', 'permissionQuery', 'denialRefusesQuietly'] as const) {
      authorizer.allowed(alice, READ, TOPIC, ['orders'], { apiName: kind, kind });
      authorizer.allowsAny(alice, READ, TOPIC, { apiName: kind, kind });
    }

    expect(denials).to.deep.equal([
      ['denialRefusesQuietly', 'orders', [ALL]],
      ['denialRefusesQuietly', undefined, undefined],
    ]);
  });

  it('logs allowed operations at DEBUG with the last matching ALLOW, but no queries of permissions', () => {
    const logged: string[] = [];
    const debugLog: AuthorizerOptions['log'] = {
      isLevelEnabled: (level) => level !== 'TRACE',
      info: (line) => void logged.push(`INFO ${line}`),
      debug: (line) => void logged.push(`DEBUG ${line}`),
    };
    const acls = [{ operation: ALL }, {}, { operation: ALL }, { resourceName: 'payments', operation: ALL, permissionType: DENY }];
    const authorizer = authorizerWith(acls, { log: debugLog });

    authorizer.allowed(alice, READ, TOPIC, ['orders', 'payments']);
    authorizer.allowed(alice, READ, TOPIC, ['orders'], { apiName: 'Metadata', kind: 'permissionQuery' });

    expect(logged).to.have.length(2);
    expect(logged[0]).to.match(/^DEBUG .* is Allowed .* resourceRefCount = 1 .* operation=READ,/);
    expect(logged[1]).to.match(/^INFO .* is Denied .* operation=ALL,/);
  });

  it("stands in for ZooKeeper's authorizer but no other, and refuses a super user without a type", () => {
    const read = (className: string, superUsers: string) =>
      readAuthorizerSettings(
        {
          explicit: () =>
            new Map([
              ['authorizer.class.name', className],
              ['super.users', superUsers],
            ]),
        },
        { hasZooKeeper: true },
      );

    expect(read('kafka.security.authorizer.AclAuthorizer', 'User:a').superUsers).to.deep.equal(new Set(['User:a']));
    expect(() => read('kafka.security.authorizer.AclAuthorizer', 'a')).to.throw('write User:a');
    expect(() => read('com.example.Authorizer', '')).to.throw('cannot be loaded');
  });
});

/** The same rules, implemented as a linear search. */
function searched(acls: readonly Acl[], { principal, host }: Requester, operation: number, name: string): boolean {
  const implied = new Map([
    [DESCRIBE as number, [READ, WRITE, DELETE, AclOperation.ALTER] as number[]],
    [DESCRIBE_CONFIGS, [ALTER_CONFIGS]],
  ]);
  const matching = acls.filter((acl) => {
    const isNamed = acl.patternType === PREFIXED ? name.startsWith(acl.resourceName) : [name, '*'].includes(acl.resourceName);
    const isFrom = acl.host === '*' || acl.host === host || (acl.host === '10.0.0.0/8' && host.startsWith('10.'));
    const operations = [ALL, operation, ...(acl.permissionType === ALLOW ? (implied.get(operation) ?? []) : [])];
    return (
      isNamed && isFrom && ['User:*', `User:${principal.name}`].includes(acl.principal) && operations.includes(acl.operation)
    );
  });
  return matching.length > 0 && matching.every(({ permissionType }) => permissionType === ALLOW);
}
