import type { Identity } from '@fleetmq/client/web';
import { Card, Page, Tabs } from '../ui/layout.tsx';
import { Empty, Notice } from '../ui/states.tsx';
import { AclsTab } from './acls-tab.tsx';
import { CheckTab } from './check-tab.tsx';
import { TokensTab } from './tokens-tab.tsx';
import { UsersTab } from './users-tab.tsx';

const tabs = { users: 'Users', acls: 'ACLs', check: 'Check', tokens: 'Tokens' };

export function AccessScreen({ tab = 'users', identity }: { tab: string | undefined; identity: Identity }) {
  const isOpen = identity.method === 'none';
  return (
    <Page
      title="Access"
      summary={isOpen ? 'Nobody needs to log in.' : `You are ${[identity.principal, ...identity.groups].join(', ')}.`}
    >
      <Tabs base={['access']} tabs={tabs} current={tab} />
      {isOpen && (
        <Notice tone="warning">
          This cluster is open: it stores users and ACLs but does not enforce them, and it issues no tokens.
        </Notice>
      )}
      {tab === 'users' && <UsersTab />}
      {tab === 'acls' && <AclsTab />}
      {tab === 'check' && <CheckTab />}
      {tab === 'tokens' && <TokensTab identity={identity} />}
      {!Object.hasOwn(tabs, tab) && (
        <Card>
          <Empty title="This page does not exist" />
        </Card>
      )}
    </Page>
  );
}
