/**
 * Ends a client's open stream when its credentials expire or are revoked, or when it loses a permission that it has
 * used. A raw handler sees this as a drain: it takes no more requests, responds to those that it has accepted and sends
 * its cursor. A typed handler has no drain signal and is aborted. Either way, the stream's status gives the cause.
 */
import { revocationKeyOf } from '@fleetmq/security';
import { DomainError, whenAborted } from '@fleetmq/shared';
import type { AccessGate, Credentials } from './access-gate.ts';
import type { Admission } from './admission.ts';
import { type Context, isRaw } from './handlers.ts';

export class StreamGuard implements Disposable {
  /** The context for the handler. */
  readonly context: Context;
  readonly #admission: Admission;
  readonly #credentials: Credentials | undefined;
  readonly #ending = new AbortController();
  readonly #cleanup = new DisposableStack();
  #failure: DomainError | undefined;

  constructor(gate: AccessGate, admission: Admission, credentials: Credentials | undefined, context: Context) {
    this.#admission = admission;
    this.#credentials = credentials;
    const [name, signal] = isRaw(context) ? ['draining', context.draining] : ['signal', context.signal];
    this.context = withProperty(context, name, this.#ending.signal);
    if (signal.aborted) this.#ending.abort(signal.reason);
    this.#cleanup.defer(whenAborted(signal, () => this.#ending.abort(signal.reason)));
    this.#cleanup.defer(gate.onChange(() => this.check()));
    admission.rights.track();
    if (admission.caller !== undefined) {
      const { clock, timers } = gate.options;
      const leftMs = Math.max(0, admission.caller.expiresAtMs - clock.wallMs());
      const expiry = timers.after(leftMs, () => this.#end(unauthenticated('have expired')));
      this.#cleanup.defer(() => expiry.cancel());
      const key = revocationKeyOf(admission.caller);
      if (key !== undefined) this.#cleanup.defer(gate.onRevocation(key, () => this.check()));
    }
    // Something may have changed since the gate saw the headers.
    this.check();
  }

  check(): void {
    if (this.#failure !== undefined) return;
    const { caller, rights } = this.#admission;
    const isValid = caller === undefined || this.#credentials?.isValid(caller) === true;
    const failure = isValid ? rights.revoked() : unauthenticated('are no longer valid');
    if (failure !== undefined) this.#end(failure);
  }

  throwIfEnded(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  [Symbol.dispose](): void {
    this.#cleanup.dispose();
  }

  #end(failure: DomainError): void {
    this.#failure ??= failure;
    this.#ending.abort(this.#failure);
  }
}

function unauthenticated(what: string): DomainError {
  return new DomainError('UNAUTHENTICATED', `the stream's credentials ${what}: authenticate again and resume`);
}

/** Contexts have getters and private fields, which a copy would lose. */
function withProperty(context: Context, name: string, value: unknown): Context {
  return new Proxy(context, {
    get(target, key) {
      if (key === name) return value;
      const found: unknown = Reflect.get(target, key);
      return typeof found === 'function' ? found.bind(target) : found;
    },
  });
}
