/** Classes of the coordinators that planted bugs patch from the outside. For `@fleetmq/simulator` alone. */
export { GroupChange } from '../group-change.ts';
