/** Runs a recurring background task one round at a time. Stopping it waits for the current round. */
export class PeriodicTask {
  readonly #round: () => Promise<void>;
  #running: Promise<void> | undefined;
  isStopped = false;

  /** `round` must check `isStopped` between its steps. */
  constructor(round: () => Promise<void>) {
    this.#round = round;
  }

  /** Call this periodically. It does nothing while the previous round is still running. */
  tick(): void {
    if (this.isStopped) return;
    this.#running ??= this.#round().finally(() => {
      this.#running = undefined;
    });
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.#running;
  }
}
