/** The code of views and presence that is loaded on demand: see `rpc/parts.ts`. */
export { PresenceRun } from './presence-run.ts';
export { ViewRun } from './view-run.ts';
