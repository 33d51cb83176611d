/** `client.presence()`: who is in a room, and with which state. Its client's `PresenceRunner` keeps it up to date. */

import type { OwnState, PresenceSnapshot, PresenceTarget } from './presence-types.ts';
import type { Run } from './run.ts';
import type { LiveDeps, PresenceRunner, Runners } from './runners.ts';
import { LiveStore } from './store.ts';

export class Presence<State> extends LiveStore<PresenceSnapshot<State>> {
  readonly #target: PresenceTarget;
  readonly #deps: LiveDeps;
  #own: OwnState | undefined;
  #run: PresenceRunner | undefined;

  constructor(target: PresenceTarget, deps: LiveDeps) {
    super(deps, { status: 'loading', members: [] });
    this.#target = target;
    this.#deps = deps;
  }

  /**
   * Enters the room, or changes this tab's state, which is up to 1,000 characters of JSON. The tab stays until the last subscriber has gone.
   * With `forMs`, the state ends after that time, as suits typing. Call it as often as you like: it writes only what others need to know.
   */
  set(state?: State, options: OwnState['options'] = {}): void {
    const { subject, ports } = this.#deps;
    this.#own = {
      json: JSON.stringify(state),
      options: options ?? {},
      author: subject(),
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
