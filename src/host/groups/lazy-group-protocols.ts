/**
 * Loads the code for share and streams groups on first use: with the first request or record of
 * such a group.
 */
import type { GroupEffect, GroupInput } from '../../machine/group/input.ts';
import type { GroupProtocol, GroupProtocols } from '../../machine/group/protocol.ts';
import type { LazyLoadedGroupType } from '../../machine/group/record.ts';
import type { GroupServices } from './group-services.ts';
import type { ShareGroups } from '../share/share-groups.ts';
import type { StreamsGroups } from './streams-groups.ts';

type LazyProtocolEffect = Extract<GroupEffect, { readonly kind: LazyLoadedGroupType }>;

export class LazyGroupProtocols {
  readonly #services: GroupServices;
  /**
   * The protocols that are loaded so far. The group machines of all partitions share this object,
   * and so see later additions.
   */
  readonly protocols: GroupProtocols = {};
  #sharePromise: Promise<ShareGroups> | undefined;
  #streamsPromise: Promise<StreamsGroups> | undefined;
  /**
   * Undefined until the code of share groups is loaded. All effects that reach `runEffect` come
   * from that code (streams groups have no effects of their own), so the field is set by then.
   */
  #shareGroups: ShareGroups | undefined;

  constructor(services: GroupServices) {
    this.#services = services;
  }

  share(): Promise<ShareGroups> {
    this.#sharePromise ??= import('../share/share-groups.ts').then((module) => {
      this.#shareGroups = new module.ShareGroups(this.#services);
      return this.#registerProtocol('share', this.#shareGroups);
    });
    return this.#sharePromise;
  }

  streams(): Promise<StreamsGroups> {
    this.#streamsPromise ??= import('./streams-groups.ts').then((module) => {
      return this.#registerProtocol('streams', new module.StreamsGroups(this.#services));
    });
    return this.#streamsPromise;
  }

  #registerProtocol<T extends { readonly protocol: GroupProtocol }>(
    type: LazyLoadedGroupType,
    groups: T,
  ): T {
    this.protocols[type] = groups.protocol;
    return groups;
  }

  load(types: ReadonlySet<LazyLoadedGroupType>): Promise<unknown> | undefined {
    if (types.size === 0) return undefined;
    return Promise.all(
      [...types].map((type) => (type === 'share' ? this.share() : this.streams())),
    );
  }

  runEffect({ effect }: LazyProtocolEffect, submit: (input: GroupInput) => Promise<unknown>): void {
    this.#shareGroups?.carryOut(effect, submit);
  }
}
