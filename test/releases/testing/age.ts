import { waitFor } from '@fleetmq/shared/testing/wait';
import { readAll } from '../../backup/cluster.ts';

const canaries = {
  'retention-canary': { 'retention.ms': '1min' },
  'compaction-canary': { 'cleanup.policy': 'compact', 'segment.bytes': '4096', 'min.compaction.lag.ms': '1min' },
};

/**
 * Advances the clock, and waits for a round of retention and of compaction. A broker visits its newest topics last, so the
 * rounds are over once they have cleaned two new ones.
 */
export async function age({ client, clock }, days) {
  await using producer = client.producer({ compression: 'none' });
  for (const [topic, config] of Object.entries(canaries)) {
    await client.admin.topics.create(topic, { config });
    for (let n = 0; n < 4; n++) await producer.send(topic, 'x'.repeat(3000), { key: 'k' });
  }
  clock.advance(days * 86_400_000);
  for (const topic of Object.keys(canaries)) {
    const isCleaned = async () => {
      clock.advance(30_000);
      return (await readAll(client, topic)).length < 4;
    };
    await waitFor(`maintenance of ${topic}`, isCleaned, { intervalMs: 200, retryErrors: true });
    await client.admin.topics.delete(topic);
  }
}
