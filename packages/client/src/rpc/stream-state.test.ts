/**
 * Runs the transcripts in `testdata/`. Each `page` block starts a new machine. Its output repeats each line with the state that it
 * led to, followed by the actions. UPDATE_TRANSCRIPTS=1 rewrites the expected output.
 *
 *     joined, left, finished FEED...   a feed whose name begins with "retry" has failed before
 *     message [FEED]                   a small, complete message: a heartbeat, or a response for the feed
 *     bytes COUNT                      part of a message
 *     closed, refused [CODE]           the request ends
 *     updatable                        the first message of a Watch that takes updates
 *     updated [failed]                 the update ends
 *     probed [PATH]                    the probe ends
 *     wait MS                          lets time pass
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatTranscript, parseTranscript } from '@fleetmq/shared/transcript';
import * as fc from 'fast-check';
import { StreamState } from './stream-state.ts';

function run({ args, input }) {
  const has = (flag) => () => args.some(({ key }) => key === flag);
  const state = new StreamState({ isCrowded: has('crowded'), isLoading: has('loading') }, has('watch')());
  const feeds = {};
  const actions = [];
  let nowMs = 0;
  function step(event) {
    for (const { kind, form, feeds, removed, error } of state.step(event, nowMs)) {
      const changes = [...(feeds ?? []).map(({ name }) => name), ...(removed ?? []).map(({ name }) => `-${name}`)];
      const words = [kind, form, changes.join(), error?.code];
      actions.push(`  ${nowMs} ms: ${words.filter(Boolean).join(' ')}`);
    }
  }
  function perform([kind, ...names]) {
    const [word] = names;
    if (kind === 'wait') {
      const endMs = nowMs + Number(word);
      while (state.dueMs <= endMs) {
        nowMs = state.dueMs;
        step({ kind: 'timer' });
      }
      nowMs = endMs;
    } else if (kind === 'message') {
      step({ kind: 'bytes', count: 5 });
      if (word) feeds[word].hasResponded = true;
      step({ kind });
    } else if (kind === 'updatable') step({ kind: 'message', takesUpdates: true });
    else if (kind === 'updated') step({ kind, hasFailed: word === 'failed' });
    else if (['joined', 'left', 'finished'].includes(kind)) {
      for (const name of names) {
        if (kind === 'joined') feeds[name] = { name, canBeAlone: !has('watch')(), isRetry: name.startsWith('retry') };
        step({ kind, feed: feeds[name] });
      }
    } else step({ kind, count: Number(word), path: word, error: word && { code: word } });
  }
  return input
    .trim()
    .split('\n')
    .flatMap((line) => {
      perform(line.split(' '));
      return [`${line} -> ${state.path}, ${state.phase}`, ...actions.splice(0)];
    });
}

const directory = join(import.meta.dirname, 'testdata');
for (const name of readdirSync(directory)) {
  test(name, () => {
    const text = readFileSync(join(directory, name), 'utf8');
    const transcript = parseTranscript(text);
    const outputs = transcript.blocks.map(({ command }) => `${run(command).join('\n')}\n`);
    const updated = formatTranscript(transcript, outputs);
    if (process.env.UPDATE_TRANSCRIPTS === '1') writeFileSync(join(directory, name), updated);
    else assert.equal(updated, text);
  });
}

test('an event that no action has caused is a bug', () => {
  assert.throws(() => run({ args: [], input: 'bytes 1' }), /need a request/);
  assert.throws(() => run({ args: [], input: 'probed polling' }), /needs a probe/);
  assert.throws(() => run({ args: [], input: 'joined a\nleft a a' }), /only once/);
});

test('whatever happens to its updates, a Watch ends up running exactly the wanted feeds, each once', async () => {
  const kinds = 'join join leave respond respond finish succeed succeed fail lose cut wait wait'.split(' ');
  const steps = fc.array(fc.tuple(fc.constantFrom(...kinds), fc.nat(50)), { maxLength: 80, size: 'max' });
  const property = fc.property(steps, fc.boolean(), (script, takesUpdates) => {
    const state = new StreamState({ isCrowded: () => false }, true);
    let nowMs = 0;
    /** The gateway's call: the feeds that it runs, and the update that is on its way. */
    let call: { running: Set<object>; update?: object } | undefined;
    function step(event) {
      for (const action of state.step(event, nowMs)) {
        if (action.kind === 'end') call = undefined;
        if (action.kind === 'open') {
          assert.equal(call, undefined);
          call = { running: new Set(action.feeds) };
        }
        if (action.kind !== 'update') continue;
        assert.deepEqual([takesUpdates, call.update], [true, undefined]);
        assert.ok(action.feeds.every((feed) => !feed.hasResponded && !call.running.has(feed)));
        call.update = action;
      }
    }
    function perform(kind, number) {
      const feed = [...state.feeds][number % state.feeds.size];
      if (kind === 'join') step({ kind: 'joined', feed: { isRetry: number % 5 === 0, hasResponded: false } });
      else if (kind === 'leave' && feed) step({ kind: 'left', feed });
      else if (kind === 'cut' && call) step({ kind: 'closed' });
      else if (kind === 'respond' && call) {
        if (call.running.has(feed)) feed.hasResponded = true;
        step({ kind: 'message', takesUpdates });
      } else if (kind === 'finish' && call?.running.delete(feed)) step({ kind: 'finished', feed });
      else if (['succeed', 'fail', 'lose'].includes(kind) && call?.update) {
        const { update, running } = call;
        call.update = undefined;
        // Only the response of a lost update is missing.
        if (kind !== 'fail') call.running = running.union(new Set(update.feeds)).difference(new Set(update.removed));
        step({ kind: 'updated', hasFailed: kind !== 'succeed' });
      } else if (kind === 'wait') {
        nowMs += number;
        if (state.dueMs <= nowMs) step({ kind: 'timer' });
      }
    }
    for (const [kind, number] of script) perform(kind, number);
    for (let round = 0; round < 5; round++) {
      perform('wait', 1_000);
      if (call) step({ kind: 'message', takesUpdates });
      perform('succeed', 0);
    }
    assert.equal((call?.running ?? new Set()).symmetricDifference(state.feeds).size, 0);
  });
  await fc.assert(property, { numRuns: 500 });
});
