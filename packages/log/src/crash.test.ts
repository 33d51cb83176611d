/** Simulates a power failure at every disk operation of a log. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError, type Offset, seededRandom, toOffset } from '@fleetmq/shared';
import type { PartitionLog } from './index.ts';
import { contentOf, openTestLog } from './testing/batches.ts';
import { append, config, opened } from './testing/crash.ts';
import { MemoryDisk, type Survives } from './testing/memory-disk.ts';

/** A log's expected content. `records` start at offset `base`, and nothing below `start` is served. */
interface Model {
  readonly start: number;
  readonly base: number;
  readonly records: readonly string[];
}

interface Step {
  readonly name: string;
  run(log: PartitionLog): Promise<void>;
}

/** Returns a script of appends, rolls and every other kind of change to a log. */
function script(): Step[] {
  const steps: Step[] = [];
  let number = 0;
  const appends = (count: number, leaderEpoch: number): void => {
    for (let i = 0; i < count; i++) {
      const mine = number++;
      steps.push({
        name: `append ${mine}`,
        run: async (log) => {
          append(log, mine, leaderEpoch);
          if (mine % 3 === 2) await log.flush();
        },
      });
    }
  };
  const change = (name: string, run: (log: PartitionLog) => Promise<unknown>): void => {
    steps.push({
      name,
      run: async (log) => {
        await log.flush();
        await run(log);
      },
    });
  };
  appends(14, 1);
  change('truncate to 12', (log) => log.truncateTo(toOffset(12)));
  appends(10, 2);
  change('delete below 9', (log) => log.advanceStartOffset(toOffset(9)));
  appends(6, 3);
  change('truncate to 20', (log) => log.truncateTo(toOffset(20)));
  appends(5, 5);
  change('retention', async (log) => {
    log.configure({ retentionBytes: 800 });
    await log.applyRetention({ nowMs: 5000, highWatermark: log.endOffset });
  });
  appends(4, 5);
  change('reset to 100', (log) => log.resetTo(toOffset(100)));
  appends(9, 6);
  change('close', (log) => log.close());
  return steps;
}

async function modelOf(log: PartitionLog): Promise<Model> {
  const start = log.startOffset;
  const { bytes, baseOffset } = await log.read({ from: start, upTo: log.endOffset, maxBytes: 1 });
  return { start, base: bytes.length === 0 ? start : baseOffset, records: await contentOf(log) };
}

/** Runs the script without faults. Returns its states, before and after each step, and its disk operation count. */
async function rehearse(hasDurableWrites: boolean): Promise<{ states: Model[]; operations: number }> {
  let operations = 0;
  const disk = new MemoryDisk({
    hasDurableWrites,
    intercept: () => {
      operations++;
      return undefined;
    },
  });
  const log = await openTestLog(disk, config);
  const states: Model[] = [await modelOf(log)];
  for (const step of script()) {
    await step.run(log);
    states.push(step.name === 'close' ? states.at(-1)! : await modelOf(log));
  }
  return { states, operations };
}

interface CrashRun {
  readonly disk: MemoryDisk;
  /** The index of the step that did not complete. */
  readonly step: number;
  readonly durable: number;
}

/**
 * Runs the script until the power fails at `operation`. An interrupted write stores the fraction `part` of its bytes.
 */
async function crashAt(operation: number, part: number, hasDurableWrites: boolean): Promise<CrashRun> {
  let operations = 0;
  const disk: MemoryDisk = new MemoryDisk({
    hasDurableWrites,
    intercept: ({ bytes }) => {
      if (++operations < operation) return undefined;
      disk.powerOff();
      return { error: new DomainError('STORAGE_FAILED', 'the power goes'), writtenBytes: Math.floor(bytes * part) };
    },
  });
  let step = 0;
  let durable: Offset = toOffset(0);
  let log: PartitionLog | undefined;
  try {
    log = await openTestLog(disk, config, {
      onDurable: (end) => {
        durable = end;
      },
    });
    for (const { run } of script()) {
      await run(log);
      durable = log.durableEndOffset;
      step++;
    }
  } catch {
    // The power is off, so the error is irrelevant.
  }
  return { disk, step, durable: log?.failure === undefined ? durable : Math.min(durable, log.durableEndOffset) };
}

for (const hasDurableWrites of [false, true]) {
  const kind = hasDurableWrites ? ' of a disk with durable writes' : '';
  test(`after a power loss at any operation${kind}, the log is intact up to its durable end, whichever unsynced writes are kept`, async () => {
    const { states, operations } = await rehearse(hasDurableWrites);
    assert.ok(operations > 150, `${operations} operations`);
    let tails = 0;
    for (let operation = 1; operation <= operations; operation++) {
      // Choose the fraction at random, because the operation numbers of segment writes may follow a regular pattern.
      const part = Math.floor(seededRandom(operation).next() * 5) / 4;
      const crash = await crashAt(operation, part, hasDurableWrites);
      for (let choice = 0; choice < 3; choice++) {
        const random = seededRandom(operation * 16 + choice);
        const keep = choice === 0 ? () => false : choice === 1 ? () => true : () => random.next() < 0.6;
        const label = `operation ${operation}, choice ${choice}, step ${crash.step}`;
        tails += await checkNextLife(crash.disk.afterPowerLoss(keep), states, crash, { label, keep });
      }
      const label = `operation ${operation}, killed, step ${crash.step}`;
      await checkNextLife(crash.disk.afterKill(), states, crash, { label, keep: () => false });
    }
    assert.ok(tails > 20, `${tails} torn tails were cut`);
  });
}

/**
 * Opens the log after a crash, checks it, appends to it and cuts the power again. Returns 1 if recovery truncated a
 * torn tail.
 */
async function checkNextLife(
  disk: MemoryDisk,
  states: readonly Model[],
  crash: CrashRun,
  run: { readonly label: string; readonly keep: Survives },
): Promise<number> {
  const found = await opened(disk);
  assert.ok('read' in found, `${run.label}: ${String(found)}`);
  const content = await contentOf(found);
  checkContent(
    found,
    content,
    { before: states[crash.step]!, after: states[crash.step + 1] ?? states[crash.step]! },
    crash,
    run.label,
  );
  checkState(found, content, run.label);

  // Everything that recovery found must now be durable.
  const nextDisk = disk.afterKill().afterPowerLoss(run.keep);
  const second = await opened(nextDisk);
  assert.ok('read' in second, `${run.label}, again: ${String(second)}`);
  assert.deepEqual(await contentOf(second), content, run.label);
  append(second, 1000, 50);
  await second.flush();
  const grown = await contentOf(second);
  assert.deepEqual(grown.slice(0, content.length), content, run.label);
  assert.equal(grown.length, content.length + 1, run.label);
  await second.close();
  const stored = nextDisk.paths().filter((path) => path.endsWith('.log'));
  assert.equal(
    stored.reduce((total, path) => total + nextDisk.peek(path)!.length, 0),
    second.sizeBytes,
    run.label,
  );
  return found.recovery.cutBytes > 0 ? 1 : 0;
}

function checkContent(
  found: PartitionLog,
  content: readonly string[],
  states: { readonly before: Model; readonly after: Model },
  crash: CrashRun,
  label: string,
): void {
  const { before, after } = states;
  const fits = [before, after].some(({ start, records }) => {
    return found.startOffset === start && content.every((record, i) => record === records[i]);
  });
  const mixed = found.startOffset === after.start && isSuffixPrefix(content, before.records);
  assert.ok(fits || mixed, `${label}: start ${found.startOffset}, ${content.join(' ')}`);
  const least = Math.min(crash.durable, endOf(before), endOf(after));
  assert.ok(
    found.endOffset >= Math.max(least, found.startOffset),
    `${label}: ends at ${found.endOffset}, durable was ${least}`,
  );
}

/** Checks that the epochs and producer state match the records. */
function checkState(found: PartitionLog, content: readonly string[], label: string): void {
  for (const [producerId, offset] of lastOffsets(content)) {
    assert.equal(
      found.producerState(producerId)?.batches.at(-1)?.baseOffset,
      offset,
      `${label}: producer ${producerId}`,
    );
  }
  const starts = found.epochs.map(({ startOffset }) => startOffset);
  assert.ok(content.length === 0 || starts.length > 0, `${label}: epochs ${starts}`);
  assert.ok(
    starts.every((start, i) => start < found.endOffset && (i === 0 || start > starts[i - 1]!)),
    label,
  );
}

/** Returns the base offset of each producer's last complete batch, derived from the record values. */
function lastOffsets(content: readonly string[]): Map<bigint, number> {
  const offsets = new Map<bigint, number>();
  for (const record of content) {
    const [, offset, number, index] = /^(\d+):(\d+)\/(\d)/.exec(record)!.map(Number);
    if (index === 0) offsets.set(BigInt(1 + (number! % 3)), offset!);
  }
  return offsets;
}

/** After a deletion, the records may start later than they did in the previous state. */
function isSuffixPrefix(content: readonly string[], records: readonly string[]): boolean {
  const from = content.length === 0 ? 0 : records.indexOf(content[0]!);
  return from >= 0 && content.every((record, i) => record === records[from + i]);
}

function endOf(model: Model): number {
  const last = model.records.at(-1);
  return last === undefined ? model.start : Number(last.split(':')[0]) + 1;
}
