/** Routes the pages of the cluster: its nodes, the settings of brokers, users, ACLs and quotas. */
import type { JSX } from 'preact';
import { addressOf } from '../address.ts';
import { here } from '../here.ts';
import { useIdentity } from '../identity.ts';
import { Page, viewsOf } from '../parts/page.tsx';
import { SettingsView } from '../settings/settings-view.tsx';
import { Acls } from './acls.tsx';
import { ClusterFacts, ClusterView } from './cluster-view.tsx';
import { Quotas } from './quotas.tsx';
import { Users } from './users.tsx';

const VIEWS = { '': ClusterView, users: Users, acls: Acls, quotas: Quotas };
const TITLES: Readonly<Record<keyof typeof VIEWS, string>> = { '': 'Nodes', users: 'Users', acls: 'ACLs', quotas: 'Quotas' };

/** The shell asks for the identity regularly. Here, the last response is enough. */
const SELDOM_MS = 3_600_000;

export function BrokerPages(): JSX.Element {
  const { value: identity } = useIdentity(SELDOM_MS);
  const word = here.value.path[1] ?? '';
  if (/^\d+$/.test(word))
    return (
      <Page title={`Broker ${word}`} above={{ title: 'Cluster', address: addressOf(['brokers']) }}>
        <SettingsView kind="brokers" name={word} />
      </Page>
    );
  const open = Object.hasOwn(VIEWS, word) ? (word as keyof typeof VIEWS) : '';
  const View = VIEWS[open];
  const titles = Object.fromEntries(Object.entries(TITLES).filter(([view]) => identity?.unsupported.includes(view) !== true));
  return (
    <Page title="Cluster" facts={<ClusterFacts />} tabs={viewsOf(['brokers'], open, titles)}>
      <View />
    </Page>
  );
}
