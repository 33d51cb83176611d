/**
 * Measures event loop delay in intervals of 10 s, and reports each quantile from the worst interval of the last minute.
 * A scrape resets nothing, so every scraper that comes at least once a minute sees every stall.
 */
import { type Histogram, monitorEventLoopDelay } from 'node:perf_hooks';
import type { MetricsRegistry, SummaryReading } from './metrics.ts';

const quantiles = [0.5, 0.99, 1];
/** A stall is underreported by up to this much. Each tick wakes the process, even when it is idle. */
const resolutionMs = 50;
const intervalMs = 10_000;
const intervalsKept = 6;

/** Disposing stops the measurement. */
export function observeEventLoop(metrics: MetricsRegistry): Disposable {
  const delay = monitorEventLoopDelay({ resolution: resolutionMs });
  const intervals: SummaryReading[] = [];
  const earlier = { sum: 0, count: 0 };
  delay.enable();
  const timer = setInterval(() => {
    const interval = summarize(delay);
    delay.reset();
    earlier.sum += interval.sum;
    earlier.count += interval.count;
    if (intervals.push(interval) > intervalsKept) intervals.shift();
  }, intervalMs).unref();

  let sum = 0;
  const help = `Event loop delay in the worst 10 seconds of the last minute, by quantile: ${quantiles.join(', ')}. A stall is underreported by up to ${resolutionMs} ms.`;
  metrics.observedSummary({ name: 'fleetmq_event_loop_lag_seconds', help }, () => {
    const current = summarize(delay);
    const worst = (quantile: number): number => {
      // An interval that has just begun has too few samples for anything but its maximum.
      const counted = quantile === 1 || intervals.length === 0 ? [...intervals, current] : intervals;
      return Math.max(...counted.map((interval) => interval.quantiles.get(quantile) ?? 0));
    };
    // A timer that fires slightly early lowers the mean, and Prometheus would take a falling sum for a restart.
    sum = Math.max(sum, earlier.sum + current.sum);
    return {
      quantiles: new Map(quantiles.map((each) => [each, worst(each)])),
      sum,
      count: earlier.count + current.count,
    };
  });
  return {
    [Symbol.dispose]() {
      clearInterval(timer);
      delay.disable();
    },
  };
}

function summarize(delay: Histogram): SummaryReading {
  const { count } = delay;
  // The histogram records the whole time between two ticks, of which only the excess is delay.
  const lag = (nanos: number): number => (count === 0 ? 0 : Math.max(0, nanos / 1e9 - resolutionMs / 1e3));
  const values = new Map(quantiles.map((quantile) => [quantile, lag(delay.percentile(quantile * 100))]));
  return { quantiles: values, sum: lag(delay.mean) * count, count };
}
