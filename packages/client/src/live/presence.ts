/** `client.presence()`: who is in a room, and with which state. `presence-run.ts` keeps it up to date. */

import type { PresenceRun } from './presence-run.ts';
import type { OwnState, PresenceSnapshot, PresenceTarget } from './presence-types.ts';
import type { Run } from './run.ts';
import type { LiveDeps, Runners } from './runners.ts';
import { LiveStore } from './store.ts';

/**
 * A live list of the users in a room. Create one with `client.presence()` or `page.presence()`. Subscribing watches the
 * room without entering it. The gateway records an end user's subject, so no page can enter or leave as another user.
 *
 * @see docs/reference/views.md#presence
 */
export class Presence<State> extends LiveStore<PresenceSnapshot<State>> {
  readonly #target: PresenceTarget;
  readonly #deps: LiveDeps;
  #own: OwnState | undefined;
  #run: PresenceRun<State> | undefined;

  constructor(target: PresenceTarget, deps: LiveDeps) {
    super(deps, { status: 'loading', members: [] });
    this.#target = target;
    this.#deps = deps;
  }

  /**
   * Enters the room, or changes this tab's state, which is up to 1,000 characters of JSON. Without a state, it clears
   * this tab's state. The tab stays until the last subscriber has gone. Call it as often as you like: changes within
   * 250 ms share a write, and repeating a state writes nothing.
   *
   * With `forMs`, as suits typing, the state becomes undefined after that time, and the user stays. Repeating the call
   * extends it, with one write in each half of `forMs`.
   *
   * The call also starts a new presence that has no subscriber, which then runs until it is closed. Once a presence has
   * stopped, only a subscriber starts it again.
   */
  set(state?: State, options: OwnState['options'] = {}): void {
    const { ports } = this.#deps;
    this.#own = {
      json: JSON.stringify(state),
      options: options ?? {},
      atMs: ports.clock.monotonicMs(),
    };
    // A call that comes after its component has unmounted must not enter the room again, with nobody left to leave it.
    if (!this.hasStarted) this.start();
    this.#run?.wake();
  }

  protected run(runners: Runners, run: Run<PresenceSnapshot<State>>): Promise<void> {
    this.#run = runners.presence(this.#target, () => this.#own, run);
    return this.#run.follow();
  }
}
