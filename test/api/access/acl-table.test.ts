import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { CONTROLLER_GUARDS, wrapHandlersInGuards } from '../../../src/api/access/table.ts';
import type { Authorizer } from '../../../src/api/authorizer.ts';
import type { HandlerTable } from '../../../src/api/context.ts';
import { buildErrorResponse } from '../../../src/api/refusals/table.ts';
import { Broker } from '../../../src/library/broker.ts';
import { StandardAuthorizer } from '../../../src/security/authorizer.ts';
import { APIS } from '../../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { handlersOf } from '../../support/handlers.ts';
import { ACL_TABLE_SETTINGS, type AclResources, createAclResources } from './acl-resources.ts';
import { ACL_RESPONSES_FILE, type AclUser, describeResponses } from './acl-responses.ts';
import { ACL_TABLE, type AclRow } from './acl-table.ts';

function createAuthorizer({ acls }: AclUser): Authorizer {
  const log = { isLevelEnabled: () => false, info: () => undefined, debug: () => undefined };
  const authorizer = new StandardAuthorizer({ superUsers: new Set(), allowsWithoutAcl: false, log });
  for (const [index, acl] of acls.entries()) authorizer.put(String(index), { ...acl, principal: 'User:ANONYMOUS' });
  return authorizer;
}

function guardControllerStub({ api, version }: AclRow): HandlerTable {
  const handler = (request: never) => buildErrorResponse(api, request, ErrorCode.NOT_CONTROLLER, version, null);
  return wrapHandlersInGuards({ [api]: handler } as unknown as HandlerTable, CONTROLLER_GUARDS);
}

describe('The ACL table', () => {
  const kafkaLines = readFileSync(ACL_RESPONSES_FILE, 'utf8').split(/\r?\n/);
  const apis = new Set<string>(ACL_TABLE.map(({ api }) => api));
  let broker: Broker;
  let resources: AclResources;

  before(async () => {
    broker = await Broker.start({ port: 0, settings: ACL_TABLE_SETTINGS });
    resources = await createAclResources(handlersOf(broker));
  });

  after(() => broker.stop());

  it('has every API that needs a permission', () => {
    const open = ['apiVersions', 'saslHandshake', 'saslAuthenticate', 'getTelemetrySubscriptions', 'pushTelemetry'];
    // These need a login, and the tests of their handlers cover the permissions.
    const ofTokens = ['create', 'renew', 'expire', 'describe'].map((verb) => `${verb}DelegationToken`);
    expect(Object.keys(APIS).filter((api) => !apis.has(api))).to.have.members([...open, ...ofTokens]);
  });

  for (const api of apis) {
    it(`gets the responses of Apache Kafka to ${api}`, async () => {
      const lines: string[] = [];
      for (const row of ACL_TABLE.filter((candidate) => candidate.api === api)) {
        const handlers = row.isForController === true ? guardControllerStub(row) : undefined;
        lines.push(...(await describeResponses(row, resources, (user) => handlersOf(broker, createAuthorizer(user), handlers))));
      }
      expect(lines).to.deep.equal(kafkaLines.filter((line) => line.startsWith(`${api} `)));
    });
  }
});
