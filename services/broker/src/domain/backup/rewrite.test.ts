import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tableChecksum } from '@fleetmq/shared';
import { isReplaced, spansOf } from './coverage.ts';
import { formatChunk, parseChunk } from './names.ts';
import { OffsetRuns } from './offset-runs.ts';
import { emptyPosition, neverComplete, rangeOf, withNextBase } from './position.ts';
import { isPassDue, RewritePass } from './rewrite.ts';

const ref = { topicId: 'a'.repeat(32), partition: 0 };
const stored = { ...emptyPosition(ref, 1), endOffset: 40, chunkEndOffset: 40, behindSinceMs: 0 };
const chunks = [0, 10, 20, 30].map((startOffset) => {
  return { ...ref, series: 1, startOffset, endOffset: startOffset + 10, term: 1, round: 1, size: 9 };
});
const copy = { ...chunks[0], round: 5, fingerprint: 0 };
const untouched = { cleanTimeMs: 700, erasedOffset: 0, markersEnd: 0, compactedOffset: 0, compactedSizes: [] };

/** Runs a pass, and returns the chunks that it has compared. `markers` has the erased ranges by their chunk's start. */
function run(log, { position = stored, later = position, listed = chunks, markers = {}, isClean = true } = {}) {
  const pass = new RewritePass(position, { ...untouched, ...log }, tableChecksum);
  if (pass.needsListing) pass.onListed(listed, position);
  const compared = [];
  for (let chunk = pass.next(later); chunk !== undefined; chunk = pass.next(later)) {
    assert.equal(pass.positionAt(later, 9).rewriting, true);
    compared.push(chunk);
    pass.onMarkers(markers[chunk.startOffset] ?? []);
    pass.onCompared(chunk, isClean);
  }
  return { pass, compared, starts: compared.map(({ startOffset }) => startOffset), after: pass.positionAt(later, 9) };
}

for (const [name, log, options, starts] of [
  ['nothing in an untouched log', { erasedOffset: 40 }, {}, []],
  ['the compacted chunks', { compactedOffset: 20 }, {}, [10, 0]],
  ['the chunk in which the log starts', {}, { position: { ...stored, startOffset: 15 } }, [10]],
  [
    'the new markers and what they cover',
    { erasedOffset: 40, markersEnd: 35 },
    { position: { ...stored, erasedOffset: 30 }, markers: { 30: [{ fromOffset: 10, toOffset: 20 }] } },
    [30, 10],
  ],
]) {
  test(`a pass compares ${name}, and the next one nothing`, () => {
    const first = run(log, options);
    assert.deepEqual(first.starts, starts);
    assert.equal(first.after.cleanTimeMs, 700);
    assert.deepEqual(run(log, { position: first.after }).starts, []);
  });
}

test('a pass skips the chunks that are trimmed away meanwhile', () => {
  assert.deepEqual(run({ compactedOffset: 30 }, { later: { ...stored, startOffset: 20 } }).starts, [20]);
});

test('a log that is compacted again up to the same offset gets another pass', () => {
  const { after: position } = run({ compactedOffset: 10, compactedSizes: [500] });
  assert.deepEqual(run({ compactedOffset: 10, compactedSizes: [400] }, { position }).starts, [0]);
});

test("a pass continues from an interrupted one's copies, which take effect only after their round", () => {
  const { pass, compared } = run({ compactedOffset: 10 }, { listed: [copy, ...chunks] });
  assert.deepEqual(compared, [copy]);
  assert.deepEqual(
    [5, 6].map((round) => pass.positionAt(stored, round).rewrittenRound),
    [0, 5],
  );
});

test('after a failure, the copies take effect, but the clean time stays and the pass is repeated', () => {
  const { after } = run({ compactedOffset: 20 }, { listed: [copy, ...chunks], isClean: false });
  assert.deepEqual(after, { ...stored, rewrittenRound: 5 });
});

test('a pass is due once in a period, but not during a base or the first upload', () => {
  const position = { ...stored, rewriteTimeMs: 150 };
  assert.deepEqual(
    [99, 199, 200].map((nowMs) => isPassDue(position, nowMs, 100)),
    [true, false, true],
  );
  assert.equal(isPassDue({ ...position, rewriting: true }, 199, 100), true);
  assert.equal(isPassDue(withNextBase(position, 2), 200, 100), false);
  assert.equal(isPassDue({ ...position, behindSinceMs: neverComplete }, 200, 100), false);
});

test('a base is no cleaner than the log that it copies', () => {
  assert.equal(withNextBase({ ...stored, cleanTimeMs: 700 }, 2, 300).cleanTimeMs, 300);
});

test('a point reads exactly the version of a chunk that it has not replaced', () => {
  const versions = [chunks[0], copy, { ...copy, round: 8 }].map(formatChunk).map(parseChunk);
  for (const [rewrittenRound, round] of [
    [0, 1],
    [4, 1],
    [5, 5],
    [7, 5],
    [8, 8],
  ]) {
    const position = { ...stored, rewrittenRound };
    assert.equal(spansOf(rangeOf(position, 9), versions)[0].chunk.round, round);
    assert.equal(versions.find((chunk) => !isReplaced(chunk, [5, 8], position)).round, round);
  }
});

test('runs agree with every set of six offsets', () => {
  const offsets = [0, 1, 2, 3, 4, 5];
  for (let bits = 0; bits < 64; bits++) {
    const has = (offset) => ((bits >> offset) & 1) === 1;
    const runs = new OffsetRuns();
    for (const offset of offsets.filter(has)) runs.add(offset, offset + 1);
    for (const start of offsets) {
      for (const last of offsets.slice(start))
        assert.equal(runs.hasAll(start, last + 1), offsets.slice(start, last + 1).every(has));
    }
  }
});

test('the next pass returns to the markers that have left a batch intact', () => {
  const log = { erasedOffset: 40, markersEnd: 35 };
  const markers = { 30: [{ fromOffset: 10, toOffset: 20 }] };
  const { after: position } = run({ ...log, retryOffset: 34 }, { markers });
  assert.deepEqual(run(log, { position, markers }).starts, [30, 10]);
});

test('a pass compares a chunk that begins before the log, even if it was written after the last pass', () => {
  const { after } = run({}, { position: { ...stored, startOffset: 35, chunkEndOffset: 35 }, listed: [] });
  assert.deepEqual(run({}, { position: { ...after, chunkEndOffset: 40 } }).starts, [30]);
});
