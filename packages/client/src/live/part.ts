/** The code of views and presence that is loaded on demand: see `rpc/parts.ts`. */
import { feedsOf, type LinkDeps } from '../watch/channel-link.ts';
import { withKeyCodec } from './key-codec.ts';
import { PresenceRun } from './presence-run.ts';
import type { Runners } from './runners.ts';
import { ViewRun } from './view-run.ts';

export function runnersOf(deps: LinkDeps): Runners {
  const feeds = feedsOf(deps);
  return {
    view: (options, run) => new ViewRun(options, run, options.key ? withKeyCodec(feeds, options.key) : feeds),
    presence: (target, own, run) => new PresenceRun(target, own, run, feeds),
  };
}
