/**
 * Runs the transcripts in `testdata/`. Each `page` block starts a new machine. Its output repeats each line with the state that it
 * led to, followed by the actions, except for keep-alives. UPDATE_TRANSCRIPTS=1 rewrites the expected output.
 *
 *     joined, left, finished FEED...   a feed whose name begins with "retry" has failed before
 *     message [FEED]                   a small, complete message: a heartbeat, or a response for the feed
 *     bytes COUNT                      part of a message
 *     closed, refused [CODE]; unserved the request ends
 *     probed [PATH]                    the probe ends
 *     wait MS                          lets time pass
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatTranscript, parseTranscript } from '@fleetmq/shared/transcript';
import { StreamState } from './stream-state.ts';

function run({ args, input }) {
  const has = (flag) => () => args.some(({ key }) => key === flag);
  const state = new StreamState({ isCrowded: has('crowded'), isLoading: has('loading') });
  const feeds = {};
  const actions = [];
  let nowMs = 0;
  function step(event) {
    for (const { kind, form, feeds, error } of state.step(event, nowMs)) {
      if (kind === 'keep-alive' || feeds?.length === 0) continue;
      const words = [kind, form, feeds?.map(({ name }) => name), error?.code];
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
    } else if (['joined', 'left', 'finished'].includes(kind)) {
      for (const name of names) {
        if (kind === 'joined') feeds[name] = { name, canBeAlone: true, isRetry: name.startsWith('retry') };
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
