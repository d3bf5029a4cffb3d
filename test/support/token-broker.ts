/** Calls the handlers for delegation tokens as several SASL_PLAINTEXT users. The controller behind them stores nothing. */
import type { Authorizer } from '../../src/api/authorizer.ts';
import type { RequestContext } from '../../src/api/context.ts';
import { createDelegationToken } from '../../src/api/create-delegation-token.ts';
import { describeDelegationToken } from '../../src/api/describe-delegation-token.ts';
import { expireDelegationToken } from '../../src/api/expire-delegation-token.ts';
import { renewDelegationToken } from '../../src/api/renew-delegation-token.ts';
import type { ApiTypes } from '../../src/wire/generated/apis.ts';
import type { Requester } from '../../src/wire/requester.ts';
import { VirtualClock } from '../../src/world/virtual-clock.ts';
import { Cluster } from '../machine/metadata/cluster.ts';
import { SmallBroker } from './small-broker.ts';

const HANDLERS = { createDelegationToken, renewDelegationToken, expireDelegationToken, describeDelegationToken };
type TokenApi = keyof typeof HANDLERS;

const SASL_PLAINTEXT = 2;

export const userAt = (name: string, over: Partial<Requester> = {}): Requester => ({
  principal: { type: 'User', name },
  host: '127.0.0.1',
  listenerName: 'CLIENT',
  securityProtocol: SASL_PLAINTEXT,
  ...over,
});

export class TokenBroker extends Cluster {
  readonly clock = new VirtualClock(0);
  readonly #broker = new SmallBroker();

  constructor(properties: Readonly<Record<string, string>> = { 'delegation.token.secret.key': 'sesame' }) {
    super({ properties });
  }

  readonly controller: Pick<RequestContext['controller'], 'submit'> = {
    submit: (operation, request) => Promise.resolve(this.perform(operation, request)),
  };

  override around() {
    return { ...super.around(), nowMs: this.clock?.now() ?? 0 };
  }

  async ask<N extends TokenApi>(
    requester: Requester,
    name: N,
    version: number,
    request: ApiTypes[N]['requestDraft'],
    authorizer?: Authorizer,
  ): Promise<ApiTypes[N]['response']> {
    const over = {
      requester,
      authorizer,
      image: this.image,
      configs: this.properties,
      controller: this.controller as RequestContext['controller'],
    };
    const asked = this.#broker.ask(name, HANDLERS[name] as never, version, request, over);
    await this.#broker.turn();
    return asked.answer;
  }

  /** Creates a token that belongs to the user who requests it. */
  issue(name: string, renewers: readonly string[] = []) {
    const named = renewers.map((principalName) => ({ principalType: 'User', principalName }));
    return this.ask(userAt(name), 'createDelegationToken', 3, { renewers: named, maxLifetimeMs: -1 });
  }
}

/** Returns an authorizer that allows only these operations, each in the form `<operation> <resource type> <name>`. */
export function allowing(...allowed: readonly string[]): Authorizer {
  return {
    allowsAll: false,
    allowed: (_requester, operation, type, names) =>
      new Set(names.filter((name) => allowed.includes(`${operation} ${type} ${name}`))),
    allowsAny: () => false,
  };
}
