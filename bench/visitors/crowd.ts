/** The process that holds the visitors of one server. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { createSecureContext } from 'node:tls';
import { serveParent } from './child.ts';
import { visitorName } from './feed.ts';
import { type Site, Visitor } from './visitor.ts';

export type CrowdApi = {
  /** Resolves when all are online. */
  arrive(
    options: Pick<Site, 'url' | 'feed' | 'hasHeartbeats'> & { ca: string; tokens: readonly string[] },
  ): Promise<void>;
  /** Waits until they have exactly this many more records, and returns how many streams have ended so far. */
  receive(records: number): Promise<number>;
};

const timeoutMs = 180_000;
const counts = { online: 0, records: 0, interruptions: 0 };
let expected = 0;

async function until(isMet: () => boolean): Promise<void> {
  for (const endMs = performance.now() + timeoutMs; !isMet(); await sleep(5))
    assert.ok(performance.now() < endMs, `timed out at ${JSON.stringify({ ...counts, expected })}`);
}

serveParent({
  async arrive({ ca, tokens, ...server }) {
    const site = { ...server, counts, secureContext: createSecureContext({ ca }) };
    for (const [index, token] of tokens.entries()) void new Visitor(site, visitorName(index), token).follow();
    await until(() => counts.online === tokens.length);
  },
  async receive(records) {
    expected += records;
    await until(() => counts.records >= expected);
    assert.equal(counts.records, expected);
    return counts.interruptions;
  },
} satisfies CrowdApi);
