/** Until it is disposed, the cluster's time passes only with `advance`. Its timers without a delay still run. */
export function stopClock(t, clock) {
  const start = clock.after.bind(clock);
  const waiting = new Set();
  let nowMs = clock.monotonicMs();
  const pausedMs = nowMs - clock.runningMs();
  t.mock.method(clock, 'monotonicMs', () => nowMs);
  t.mock.method(clock, 'runningMs', () => nowMs - pausedMs);
  t.mock.method(clock, 'after', (delayMs, run) => {
    if (delayMs === 0) return start(0, run);
    const entry = { dueMs: nowMs + delayMs, run };
    waiting.add(entry);
    return { cancel: () => (entry.timer ? entry.timer.cancel() : waiting.delete(entry)) };
  });
  return {
    advance(ms) {
      nowMs += ms;
      for (const entry of [...waiting]) if (entry.dueMs <= nowMs && waiting.delete(entry)) entry.run();
    },
    [Symbol.dispose]() {
      t.mock.restoreAll();
      for (const entry of waiting) entry.timer = start(entry.dueMs - nowMs, entry.run);
      waiting.clear();
      clock.advance(Math.max(0, Math.ceil(nowMs - clock.monotonicMs())));
    },
  };
}
