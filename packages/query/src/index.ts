/** The caller's side of the query engine. Nothing that this file imports parses or evaluates an expression. */
export { ExpressionError } from './expression-error.ts';
export { type AggregateRow, GroupTable } from './group-table.ts';
export type * from './jobs.ts';
export { evaluateKeys } from './keys.ts';
