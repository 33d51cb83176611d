/** The application. It schedules a heartbeat, sends two events to each endpoint, and prints their results. */
import { connect, JobError } from '@fleetmq/client';
import { openWebhooks } from './webhooks.ts';

const receiver = process.env.RECEIVER_URL ?? 'http://127.0.0.1:8090';
await using client = await connect({ url: process.env.FLEETMQ_URL });
const webhooks = await openWebhooks(client);

// Setting a schedule again changes nothing, so every start can do it.
await webhooks.schedule('heartbeat', { everyMs: 60_000 }, { url: `${receiver}/monitor`, event: 'heartbeat' });

async function send(endpoint: string, event: string): Promise<string> {
  const url = `${receiver}/${endpoint}`;
  // The key keeps an endpoint's events in order, even across retries, without holding up other endpoints.
  const added = await webhooks.add({ url, event }, { key: url });
  try {
    return `${endpoint} ${event}: ${await webhooks.result(added)}`;
  } catch (error) {
    if (!(error instanceof JobError)) throw error;
    return `${endpoint} ${event}: ${error.state} (${error.message})`;
  }
}

const endpoints = ['busy', 'flaky', 'slow', 'gone'];
const outcomes = endpoints.flatMap((endpoint) => [send(endpoint, 'order.paid'), send(endpoint, 'order.shipped')]);
console.log((await Promise.all(outcomes)).join('\n'));
