/** Compiles the filter, `select` and `group_by` of a query, and decides its columns. */
import { DomainError } from '@fleetmq/shared';
import type { ASTNode } from '@marcbachmann/cel-js';
import { type Aggregate, aggregateFunctions } from '../aggregates.ts';
import { ExpressionError, type Source, type Span } from '../expression-error.ts';
import type { Column, QueryPlan, QueryText } from '../jobs.ts';
import { queryLimits } from '../limits.ts';
import { compileExpression, type Expression, parse } from './expression.ts';
import { checkFields, type Shapes } from './field-check.ts';

export interface CompiledQuery {
  readonly plan: QueryPlan;
  readonly filter: Expression | undefined;
  /** The columns of a projection, or the `group_by` values of an aggregate query. */
  readonly values: readonly Expression[];
  /** The argument of each of the plan's functions. */
  readonly operands: readonly Expression[];
}

/** An entry of `select` or `group_by`. */
interface Entry {
  readonly source: Source;
  /** The part before " as NAME". */
  readonly span: Span;
  readonly expression: string;
  readonly alias: string | undefined;
}

interface AggregateCall extends Aggregate {
  readonly operand: Expression;
}

const aliasSuffix = /\sas\s+(?:([\p{L}_][\p{L}\p{N}_]*)|"([^"]+)")\s*$/iu;
const countAll: AggregateCall = { name: 'count', operand: () => true };

export function compileQuery(text: QueryText): CompiledQuery {
  const filter =
    text.filter.trim() === '' ? undefined : compileExpression({ field: 'filter', index: 0, text: text.filter });
  const select = entriesOf('select', text.select, queryLimits.selectEntries);
  const groupBy = entriesOf('group_by', text.groupBy, queryLimits.groupByEntries);
  const hasWindow = text.windowMs > 0;
  if (hasWindow || groupBy.length > 0 || select.some(aggregateCallOf)) {
    return { filter, ...compileAggregate(select, groupBy, hasWindow) };
  }
  const columns: Column[] = [];
  for (const [index, entry] of select.entries()) addColumn(columns, entry, { isKey: false, index });
  return { filter, plan: { columns, isAggregate: false, functions: [] }, values: select.map(compile), operands: [] };
}

/** Throws an ExpressionError if a query that compiles reads a field of `value` that is not in its shapes. */
export function checkQueryFields({ filter, select, groupBy }: QueryText, shapes: Shapes): void {
  const keys = entriesOf('group_by', groupBy, queryLimits.groupByEntries);
  const columns = entriesOf('select', select, queryLimits.selectEntries).filter(
    (entry) => entry.expression !== 'count(*)' && !keys.some((key) => repeats(entry, key)),
  );
  const entries = [...columns, ...keys];
  const whole = {
    source: { field: 'filter', index: 0, text: filter },
    span: { start: 0, end: filter.length },
  } as const;
  for (const { source, span } of filter.trim() === '' ? entries : [whole, ...entries]) {
    checkFields(source, parse(source, span).ast, new Map([['value', shapes]]));
  }
}

function compileAggregate(select: Entry[], groupBy: Entry[], hasWindow: boolean): Omit<CompiledQuery, 'filter'> {
  const values = groupBy.map(compile);
  const entries = select.length > 0 ? select : entriesOf('select', ['count()'], 1);
  const columns: Column[] = hasWindow ? [{ name: 'window', isKey: true, index: 0 }] : [];
  const keyColumn = (key: Entry) => ({ isKey: true, index: groupBy.indexOf(key) + Number(hasWindow) });
  for (const key of groupBy) {
    if (!entries.some((entry) => repeats(entry, key))) addColumn(columns, key, keyColumn(key));
  }
  const calls: AggregateCall[] = [];
  for (const entry of entries) {
    const key = groupBy.find((each) => repeats(entry, each));
    if (key !== undefined) {
      addColumn(columns, { ...entry, alias: entry.alias ?? key.alias }, keyColumn(key));
      continue;
    }
    const call = aggregateCallOf(entry);
    if (call === undefined) {
      // A mistake within the expression is the more useful message.
      compile(entry);
      const reason = 'in an aggregate query, a column must be an aggregate function or appear in group_by';
      throw new ExpressionError(entry.source, entry.span, reason);
    }
    addColumn(columns, entry, { isKey: false, index: calls.length });
    calls.push(call);
  }
  const plan = { columns, isAggregate: true, functions: calls.map(({ operand: _, ...aggregate }) => aggregate) };
  return { plan, values, operands: calls.map(({ operand }) => operand) };
}

function entriesOf(field: Source['field'], texts: readonly string[], countMax: number): Entry[] {
  if (texts.length > countMax) {
    throw new DomainError('INVALID_REQUEST', `${field} has ${texts.length} entries, but the limit is ${countMax}`);
  }
  return texts.map((text, index) => {
    // `parse` refuses a longer text.
    const suffix = text.length > queryLimits.expressionLength ? null : aliasSuffix.exec(text);
    const span = { start: 0, end: suffix?.index ?? text.length };
    const expression = text.slice(0, span.end).trim();
    return { source: { field, index, text }, span, expression, alias: suffix?.[1] ?? suffix?.[2] };
  });
}

function compile({ source, span }: Entry): Expression {
  return compileExpression(source, span);
}

function repeats(entry: Entry, key: Entry): boolean {
  return entry.expression === key.expression || entry.expression === key.alias;
}

function aggregateCallOf({ source, span, expression }: Entry): AggregateCall | undefined {
  if (expression === 'count(*)') return countAll;
  const { ast } = parse(source, span);
  if (ast.op !== 'call' || ast.args[0] !== 'round') return plainCallOf(source, ast);
  const [inner, second, ...excess] = ast.args[1];
  const call = inner && plainCallOf(source, inner);
  if (call === undefined) return undefined;
  const places = second === undefined ? 0 : literalNumberOf(second);
  if (Number.isInteger(places) && excess.length === 0) return { ...call, places };
  throw new ExpressionError(source, ast, 'round() takes a whole number of decimal places, as in round(avg(x), 2)');
}

function plainCallOf(source: Source, ast: ASTNode): AggregateCall | undefined {
  if (ast.op !== 'call') return undefined;
  const name = aggregateFunctions.find((each) => each === ast.args[0]);
  if (name === undefined) return undefined;
  const { length, 1: second } = ast.args[1];
  if (name === 'count' && length === 0) return countAll;
  // A node's own span leaves out the parentheses around it.
  const start = source.text.indexOf('(', ast.start) + 1;
  if (name !== 'percentile' && name !== 'approx_percentile') {
    if (length !== 1) throw new ExpressionError(source, ast, `${name}() takes one argument`);
    return { name, operand: compileExpression(source, { start, end: ast.end - 1 }) };
  }
  const fraction = second === undefined ? Number.NaN : literalNumberOf(second);
  if (second === undefined || length > 2 || !(fraction >= 0 && fraction <= 1)) {
    throw new ExpressionError(source, ast, `${name}() takes a value and a number from 0 to 1, as in ${name}(x, 0.95)`);
  }
  const end = source.text.lastIndexOf(',', second.start);
  return { name, fraction, operand: compileExpression(source, { start, end }) };
}

/** Returns NaN for anything but a number that is written out. */
function literalNumberOf(node: ASTNode): number {
  if (node.op === '-_') return -literalNumberOf(node.args);
  const isNumber = node.op === 'value' && (typeof node.args === 'number' || typeof node.args === 'bigint');
  return isNumber ? Number(node.args) : Number.NaN;
}

function addColumn(columns: Column[], entry: Entry, position: Omit<Column, 'name'>): void {
  const name = entry.alias ?? entry.expression;
  if (columns.some((column) => column.name === name)) {
    const span = { start: 0, end: entry.source.text.length };
    throw new ExpressionError(entry.source, span, `two columns are named "${name}": rename one with " as NAME"`);
  }
  columns.push({ name, ...position });
}
