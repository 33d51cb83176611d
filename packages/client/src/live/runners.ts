/** What views and presences need of their client. The full client loads the code that runs them on demand. */
import type { ClientPorts } from '../rpc/ports.ts';
import type { PresenceRun } from './presence-run.ts';
import type { OwnState, PresenceSnapshot, PresenceTarget } from './presence-types.ts';
import type { Run } from './run.ts';
import type { ViewRun } from './view-run.ts';
import type { ViewOptions, ViewSnapshot } from './view-types.ts';

/** Both throw INVALID_REQUEST for an invalid option. */
export interface Runners {
  view<Value>(options: ViewOptions<Value>, run: Run<ViewSnapshot<Value>>): ViewRun<Value>;
  presence<State>(
    target: PresenceTarget,
    own: () => OwnState | undefined,
    run: Run<PresenceSnapshot<State>>,
  ): PresenceRun<State>;
}

export interface LiveDeps {
  readonly ports: ClientPorts;
  /** Keeps trying to download the code, and calls `onMissing` if that seems to be gone. */
  readonly load: (signal: AbortSignal, onMissing: (error: unknown) => void) => Promise<Runners>;
  /** Makes the client close this before it disconnects. Returns the function that undoes that. */
  readonly own: (close: () => Promise<void>) => () => void;
}
