import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AssertionFailure } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { SendWindow } from './send-window.ts';

const limits = fc.record({
  maxInflightMsgs: fc.integer({ min: 1, max: 5 }),
  maxInflightBytes: fc.integer({ min: 1, max: 20 }),
});
const append = fc.record({ entryCount: fc.integer({ min: 1, max: 3 }), payloadBytes: fc.nat(8) });
const acknowledgment = fc.record({ lag: fc.nat(6) });

test('a window is full exactly while the appends past the highest acknowledgment reach a limit', async () => {
  await fc.assert(
    fc.property(limits, fc.array(fc.oneof(append, acknowledgment), { size: 'medium' }), (limit, events) => {
      const window = new SendWindow(limit);
      // The payload of each append is stored at its last index, and the indexes within an append stay empty.
      const payloads = [0];
      let match = 0;
      for (const event of events) {
        const lastSent = payloads.length - 1;
        if ('lag' in event) {
          const index = Math.max(0, lastSent - event.lag);
          window.acknowledged(index);
          match = Math.max(match, index);
        } else {
          const sent = { lastIndex: lastSent + event.entryCount, payloadBytes: event.payloadBytes };
          if (window.isFull) {
            assert.throws(() => window.sent(sent), AssertionFailure);
            continue;
          }
          window.sent(sent);
          payloads[sent.lastIndex] = sent.payloadBytes;
        }
        const open = Object.values(payloads.slice(match + 1));
        const bytes = open.reduce((total, each) => total + each, 0);
        assert.equal(window.isFull, open.length >= limit.maxInflightMsgs || bytes >= limit.maxInflightBytes);
      }
    }),
  );
});
