/** Serves the pages and their login, and decides what a user's token allows. */
import type { Client } from '@fleetmq/client';
import { openAccounts } from '../common/accounts.ts';
import { type Site, serveSite } from '../common/site.ts';
import { conversationsTopic, questionsQueue, turnsTopic } from './shared.ts';

const files = ['index.html', 'app.tsx', 'use-chat.html', 'use-chat.tsx', 'style.css'];

export async function startBackend(client: Client, gatewayUrl: string, port: number): Promise<Site> {
  async function createToken(user: string): Promise<string> {
    const ofUser = { resourceType: 'key', keyPrefix: `${user}/` } as const;
    const { token } = await client.createToken({
      subject: user,
      scope: [
        { operation: 'ALL', resourceName: questionsQueue, ...ofUser },
        { operation: 'ALL', resourceName: conversationsTopic, ...ofUser },
        { operation: 'READ', resourceName: turnsTopic, ...ofUser },
      ],
    });
    return token;
  }

  return serveSite({
    app: 'assistant',
    files: files.map((name) => `${import.meta.dirname}/web/${name}`),
    gatewayUrl,
    port,
    accounts: await openAccounts(client, 'assistant'),
    calls: { '/token': createToken },
  });
}
