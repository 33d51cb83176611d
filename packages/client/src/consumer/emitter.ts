/** Typed events for the application. Listeners are called in the order in which they were added. */
import { DomainError } from '@fleetmq/shared';
import { checkArgument } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { describeThrown } from '../values/thrown.ts';

/** `Events` has the listener's arguments for each name. */
export class Emitter<Events extends Record<keyof Events, unknown[]>> {
  readonly #listeners: ReadonlyMap<keyof Events, Set<(...args: never) => unknown>>;

  constructor(...names: (keyof Events)[]) {
    this.#listeners = new Map(names.map((name) => [name, new Set()]));
  }

  /** Returns a function that removes the listener. */
  on<Name extends keyof Events>(name: Name, listener: (...args: Events[Name]) => unknown): () => void {
    checkArgument('event', name, is.oneOf(...Array.from(this.#listeners.keys(), String)));
    checkArgument('listener', listener, is.function);
    const listeners = this.#listeners.get(name)?.add(listener);
    return () => void listeners?.delete(listener);
  }

  hasListeners(name: keyof Events): boolean {
    return (this.#listeners.get(name)?.size ?? 0) > 0;
  }

  /** Resolves when all listeners have finished, or rejects with the first listener error. */
  async emit<Name extends keyof Events>(name: Name, ...args: Events[Name]): Promise<void> {
    const listeners = [...(this.#listeners.get(name) ?? [])] as ((...args: Events[Name]) => unknown)[];
    try {
      await Promise.all(listeners.map(async (listener) => await listener(...args)));
    } catch (cause) {
      throw new DomainError('UNKNOWN_ERROR', `a "${String(name)}" listener failed: ${describeThrown(cause)}`, {
        cause,
      });
    }
  }
}
