/** Runs the transcripts in testdata/restores. With UPDATE_TRANSCRIPTS=1, it rewrites their expected output. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatTranscript, parseTranscript } from '@fleetmq/shared/transcript';
import { fillProgress } from './restore-progress.ts';
import { RestoreTranscript } from './testing/restore-transcript.ts';

const directory = join(import.meta.dirname, 'testdata/restores');

for (const name of readdirSync(directory)) {
  test(name, () => {
    const text = readFileSync(join(directory, name), 'utf8');
    const transcript = parseTranscript(text);
    const runner = new RestoreTranscript();
    const outputs = transcript.blocks.map(({ command }) => `${runner.run(command)}\n`);
    const updated = formatTranscript(transcript, outputs);
    if (process.env['UPDATE_TRANSCRIPTS'] === '1') writeFileSync(join(directory, name), updated);
    else assert.equal(updated, text);
  });
}

test('a partition is done once its log has the wanted start and end, and its last marker is committed', () => {
  const filled = { startOffset: 100, endOffset: 202, highWatermark: 202, hasOpenTransaction: false };
  for (const [change, stage, restoredOffsets] of [
    [{}, 'done', 100],
    [{ highWatermark: 201 }, 'committing', 100],
    [{ hasOpenTransaction: true }, 'writing', 100],
    [{ startOffset: 0 }, 'writing', 100],
    [{ endOffset: 150, highWatermark: 150 }, 'writing', 50],
    [{ startOffset: 0, endOffset: 0, highWatermark: 0 }, 'writing', 0],
  ]) {
    assert.deepEqual(fillProgress({ startOffset: 100, endOffset: 200 }, { ...filled, ...change }), {
      stage,
      restoredOffsets,
    });
  }
});
