/** Judges a rate limit by the leases of all workers. Each was granted between its request's first try and the response. */
import type { QueueContext } from './context.ts';

export function judgeRateLimit({ world, ledger, seed: { rateLimit } }: QueueContext): void {
  // With drift, every failover may shorten a window by the difference between two clocks.
  if (rateLimit === undefined || world.seed.clockDrift > 0) return;
  for (const fromMs of new Set(ledger.leases.map(({ firstTryWallMs }) => firstTryWallMs))) {
    const later = ledger.leases.filter(({ firstTryWallMs }) => firstTryWallMs >= fromMs);
    for (const [index, { job, receivedWallMs }] of later.entries()) {
      const spanMs = receivedWallMs - fromMs;
      if (index < rateLimit.max * (Math.floor(spanMs / rateLimit.perMs) + 1)) continue;
      ledger.fail('the rate limit holds', job, `${index + 1} jobs were leased in the ${spanMs} ms after ${fromMs} ms`);
      return;
    }
  }
  world.counts.add('jobs: leased under a rate limit', ledger.leases.length);
}
