/**
 * Runs the transcripts in a directory. A transcript lists calls to one coordinator and their responses. After each
 * command, the stored records are replayed into a new coordinator, once in full and once compacted to the last record
 * of each key. Both must match the live state, even after a rejected call. `npm test` with UPDATE_TRANSCRIPTS=1
 * rewrites the expected output.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { type Command, formatTranscript, parseTranscript } from '@fleetmq/shared/transcript';

export function runTranscripts(folderName: string, createRunner: () => { run(command: Command): string }): void {
  const folder = join(import.meta.dirname, '../../testdata', folderName);
  describe('transcripts', () => {
    for (const name of readdirSync(folder).filter((file) => file.endsWith('.txt'))) {
      test(name, () => {
        const text = readFileSync(join(folder, name), 'utf8');
        const transcript = parseTranscript(text);
        const runner = createRunner();
        const outputs = transcript.blocks.map(({ command }) => `${runner.run(command)}\n`);
        const updated = formatTranscript(transcript, outputs);
        if (process.env['UPDATE_TRANSCRIPTS'] === '1') writeFileSync(join(folder, name), updated);
        else assert.equal(updated, text);
      });
    }
  });
}
