/**
 * Compares what a client's gateways can reach, and decides which of them to use.
 *
 * A node that no gateway reaches is simply down, and changes nothing. A difference counts only if two checks in a row find
 * it, because the gateways do not notice a failure or a recovery at the same moment. A gateway that does not respond is left
 * out: the client's own link may be the slow one.
 */

/** The IDs of the brokers that a gateway cannot reach, and 0 for the controllers. Undefined if the gateway did not say. */
export type Unreachable = readonly number[] | undefined;

export class GatewayReach {
  /** For each gateway, the nodes that it cannot reach although another can. */
  #missed: readonly Unreachable[] = [];
  #lastKey = '';
  #confirmedKey = '';

  /** Whether the last check found a difference that the next one has to confirm. */
  get isInDoubt(): boolean {
    return this.#lastKey !== this.#confirmedKey;
  }

  /** Records a check. Returns true if it confirms a change. */
  note(reports: readonly Unreachable[]): boolean {
    const missed = reports.map((own) => own?.filter((id) => reports.some((other) => other?.includes(id) === false)));
    const key = missed.some((ids) => ids?.length) ? JSON.stringify(missed) : '';
    const isConfirmed = key === this.#lastKey && this.isInDoubt;
    this.#lastKey = key;
    if (isConfirmed) [this.#missed, this.#confirmedKey] = [missed, key];
    return isConfirmed;
  }

  /** Makes the next check confirm the known differences again. */
  doubt(): void {
    if (this.#confirmedKey !== '') this.#confirmedKey = 'outdated';
  }

  isImpaired(gateway: number): boolean {
    return Boolean(this.#missed[gateway]?.length);
  }

  /** Returns the gateway that misses the fewest nodes, which is `current` if no other is better. */
  best(current: number): number {
    let best = current;
    this.#missed.forEach((ids, gateway) => {
      if (ids !== undefined && ids.length < (this.#missed[best]?.length ?? 0)) best = gateway;
    });
    return best;
  }

  /** Returns a gateway that reaches the broker if `current` does not, and otherwise -1. */
  detour(current: number, brokerId: number): number {
    if (brokerId === 0 || !this.#missed[current]?.includes(brokerId)) return -1;
    return this.#missed.findIndex((ids) => ids?.includes(brokerId) === false);
  }
}
