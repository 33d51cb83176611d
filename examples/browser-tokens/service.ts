/** What the modules of the backend share. */
import type { Client } from '@fleetmq/client';
import { type Accounts, openAccounts } from '../common/accounts.ts';
import { backendPassword, connectAs } from '../common/cluster.ts';

export const client: Client = await connectAs('backend', backendPassword());
export const accounts: Accounts = await openAccounts(client, 'chat');
