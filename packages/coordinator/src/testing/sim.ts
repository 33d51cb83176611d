/** The coordinator classes that mutants patch. Only `@fleetmq/simulator` imports this. */
export { GroupChange } from '../group-change.ts';
