/** Returns when a heartbeat is due. It is slightly early, so that many are sent together: waking the process for each costs more. */
export function nextHeartbeatAtMs(nowMs: number, intervalMs: number): number {
  const stepMs = Math.ceil(intervalMs / 40);
  return Math.floor((nowMs + intervalMs) / stepMs) * stepMs;
}
