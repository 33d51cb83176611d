/** Serves the pages and their login, decides what a user's token allows, and erases a deleted account's data. */
import type { Client } from '@fleetmq/client';
import { openAccounts, type User } from '../common/accounts.ts';
import { eraseAll, startDeletions } from '../common/deletions.ts';
import { type Site, serveSite } from '../common/site.ts';
import { askedTopic, conversationsTopic, questionsQueue, turnsTopic } from './shared.ts';

const files = ['index.html', 'app.tsx', 'use-chat.html', 'use-chat.tsx', 'style.css'];

export async function startBackend(client: Client, gatewayUrl: string, port: number): Promise<Site> {
  async function createToken(user: User): Promise<string> {
    const ofUser = { resourceType: 'key', keyPrefix: `${user.id}/` } as const;
    const { token } = await client.createToken({
      subject: user.id,
      scope: [
        { operation: 'ALL', resourceName: questionsQueue, ...ofUser },
        { operation: 'ALL', resourceName: conversationsTopic, ...ofUser },
        { operation: 'ALL', resourceName: askedTopic, ...ofUser },
        { operation: 'READ', resourceName: turnsTopic, ...ofUser },
      ],
    });
    return token;
  }

  /** The jobs go first, with their chunks, so that no worker starts another answer. */
  async function eraseUser(id: string): Promise<void> {
    for (const topic of [questionsQueue, askedTopic, turnsTopic, conversationsTopic])
      await eraseAll(client, topic, { keyPrefix: `${id}/` });
  }

  const accounts = await openAccounts(client, 'assistant');
  const deletions = startDeletions(client, 'assistant', accounts, eraseUser);
  return serveSite({
    app: 'assistant',
    files: files.map((name) => `${import.meta.dirname}/web/${name}`),
    gatewayUrl,
    port,
    accounts,
    calls: { '/token': createToken, '/delete-account': deletions.request },
  });
}
