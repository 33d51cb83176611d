/**
 * Decides what a response means that did not come from FleetMQ, for every transport and every call.
 *
 * A proxy that has lost its gateway can respond with anything: Traefik returns 404, and others a login or maintenance page. Once
 * the client has reached its cluster, such a response is therefore an outage, and no caller may see the code that its status
 * suggests. Until then it may show a wrong URL, so it keeps that code as soon as every given address has returned one.
 *
 * The outcome is always unknown, because a proxy can replace the response to a call that it has forwarded. For example, nginx
 * turns a 502 into a 404 if its error page is missing.
 */
import { DomainError, ForeignError } from '@fleetmq/shared';

export class ForeignResponses {
  /** The given addresses that have not returned a foreign response. */
  readonly #remaining: Set<string>;
  /** This holds for all addresses, because the client first uses its second gateway during an outage. */
  #hasReachedCluster = false;

  constructor(addresses: readonly string[]) {
    this.#remaining = new Set(addresses);
  }

  noteClusterReached(): void {
    this.#hasReachedCluster = true;
  }

  /** Takes what a call to this address threw, and returns the error for its caller. */
  interpret(address: string, thrown: unknown): unknown {
    if (!(thrown instanceof ForeignError)) return thrown;
    // These describe the request, whoever reports them. Gateways also send them without an ErrorResponse.
    if (thrown.code === 'REQUEST_TOO_LARGE' || thrown.code === 'TIMEOUT') return thrown;
    this.#remaining.delete(address);
    if (!this.#hasReachedCluster && this.#remaining.size === 0) return thrown;
    const text = `no response from the gateway at ${address} (${thrown.message}): it is down, or a proxy blocks the call`;
    return new DomainError('NOT_AVAILABLE', text, { outcomeUnknown: true, cause: thrown });
  }
}
