/**
 * Runs the transcripts in `testdata/`. In a `round` block, each line above the dashes is the result of one action, and the
 * output pairs it with the action that the state machine had requested. UPDATE_TRANSCRIPTS=1 rewrites the expected output.
 *
 *     round [check] [publish]   runs a round when it is due, for callers with these demands
 *     idle rounds=N             runs rounds in which nothing changes, and lists those that use the store
 *     wait seconds=N            lets time pass
 *     override, resign          an administrator resumes the backup, or another broker coordinates
 *     restart [brokers=N]       replaces the machine, as if another broker had taken over (default: 3 brokers)
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatTranscript, parseTranscript } from '@fleetmq/shared/transcript';
import { RoundState } from './round-state.ts';

const limits = { intervalMs: 10_000, retentionMs: 86_400_000 };
const noJitter = { next: () => 1 };

const uploaded = (outcome, hasChanged, isCoordinator = true) => ({
  kind: 'uploaded',
  draft: { outcome, hasChanged },
  isCoordinator,
});
const interrupted = (cause, more = {}) => ({ kind: 'interrupted', interruption: { cause, message: cause, ...more } });
const events = {
  'the newest point is ours': { kind: 'store-checked', isCurrent: true },
  'the newest point is not ours': { kind: 'store-checked', isCurrent: false },
  'the store has a complete point': { kind: 'term-begun', continuesCompletePoint: true },
  'the store has no complete point': { kind: 'term-begun', continuesCompletePoint: false },
  'new records': { kind: 'watermarks-read', plan: { hasBacklog: true } },
  'no new records': { kind: 'watermarks-read', plan: { hasBacklog: false } },
  'complete, changed': uploaded('complete', true),
  'complete, unchanged': uploaded('complete', false),
  'complete, but deposed': uploaded('complete', true, false),
  'out of time': uploaded('behind', true),
  'a leader failed': uploaded('failed', true),
  'the store failed': interrupted('store'),
  'a broker did not respond': interrupted('peer'),
  'the disks are older': interrupted('hold'),
  'a log lacks uploaded records': interrupted('hold', { isDivergence: true }),
};
const idleResults = {
  'check-store': 'the newest point is ours',
  'read-watermarks': 'no new records',
  upload: 'complete, unchanged',
  'write-point': 'written',
};

class Runner {
  #state = new RoundState(limits);
  #brokerCount = 3;
  #nowMs = 0;
  #dueMs = 0;

  run({ name, args, input }) {
    const number = Number(args[0]?.values[0] ?? 3);
    if (name === 'idle') return this.#idle(number);
    if (name === 'round') {
      const results = input.split('\n').filter(Boolean);
      const demands = args.map(({ key }) => key);
      const lines = this.#round(demands, () => results.shift());
      assert.deepEqual(results, [], 'the round has ended early');
      return lines.join('\n');
    }
    if (name === 'wait') this.#nowMs += number * 1_000;
    else if (name === 'override') this.#state.override();
    else if (name === 'resign') this.#state.resign(this.#nowMs);
    else {
      assert.equal(name, 'restart');
      this.#state = new RoundState(limits);
      this.#brokerCount = number;
    }
    return 'ok';
  }

  /** `resultOf` returns the name of each action's result. The result "crash" abandons the round. */
  #round(demands, resultOf) {
    this.#nowMs = Math.max(this.#nowMs, this.#dueMs);
    const lines = [];
    let action = this.#state.step({ kind: 'started', demands, brokerCount: this.#brokerCount }, this.#nowMs);
    while (action.kind !== 'end') {
      const result = resultOf(action);
      lines.push(`${action.kind}${action.isForced ? ' (forced)' : ''}: ${result}`);
      if (result === 'crash') return lines;
      const event = result === 'written' ? { kind: 'point-written', draft: action.draft } : events[result];
      assert.ok(event, `no such result: ${lines.join('; ')}`);
      action = this.#state.step(event, this.#nowMs);
    }
    const delayMs = this.#state.delayMs(this.#nowMs, noJitter);
    this.#dueMs = this.#nowMs + delayMs;
    const change = action.change === undefined ? '' : `, reports "${action.change}"`;
    return [
      ...lines,
      `end at ${this.#nowMs / 1_000} s: ${action.outcome}${change}, next round in ${delayMs / 1_000} s`,
    ];
  }

  #idle(count) {
    const lines = [];
    for (let round = 0; round < count; round++) {
      const kinds = this.#round([], ({ kind }) => idleResults[kind]).map((line) => line.split(':')[0]);
      const requests = kinds.filter((kind) => kind === 'check-store' || kind === 'write-point');
      if (requests.length > 0) lines.push(`${this.#nowMs / 1_000} s: ${requests.join(', ')}`);
    }
    return lines.join('\n') || 'no requests';
  }
}

const directory = join(import.meta.dirname, 'testdata');
for (const name of readdirSync(directory).filter((file) => file.startsWith('rounds-'))) {
  test(name, () => {
    const text = readFileSync(join(directory, name), 'utf8');
    const transcript = parseTranscript(text);
    const runner = new Runner();
    const outputs = transcript.blocks.map(({ command }) => `${runner.run(command)}\n`);
    const updated = formatTranscript(transcript, outputs);
    if (process.env.UPDATE_TRANSCRIPTS === '1') writeFileSync(join(directory, name), updated);
    else assert.equal(updated, text);
  });
}

test('an event that does not answer the last action is a bug', () => {
  const state = new RoundState(limits);
  assert.throws(() => state.step(events['the store failed'], 0), /interrupted after the action end/);
  state.step({ kind: 'started', demands: [], brokerCount: 1 }, 0);
  assert.throws(() => state.step(events['new records'], 0), /watermarks-read after the action begin-term/);
});
