/**
 * Compiles one expression: parses it, checks its syntax tree against the subset in `environment.ts`, and checks its
 * types. Every mistake that can be found without a record is an ExpressionError with a position.
 */
import type { ASTNode } from '@marcbachmann/cel-js';
import { aggregateFunctions } from '../aggregates.ts';
import { ExpressionError, type Source, type Span, shortened } from '../expression-error.ts';
import { queryLimits } from '../limits.ts';
import {
  environment,
  functions,
  internalName,
  internalVariableName,
  macros,
  methods,
  patternOf,
  typeNames,
  variableTypes,
  withPublicNames,
} from './environment.ts';
import { overrideDivision, overrideHas } from './overrides.ts';

/** Takes the variables by their internal names. Throws if the evaluation fails. */
export type Expression = (variables: object) => unknown;

type NodeOf<Op extends ASTNode['op']> = Extract<ASTNode, { op: Op }>;

const recordVariables = Object.keys(variableTypes);
/** A key is computed before its record has a position. */
const keyVariables = ['value', 'text'];
/** cel-js silently drops these from a map literal. */
const reservedKeys = ['__proto__', 'constructor', 'prototype'];

/** Compiles the part of the source's text within `span`. */
export function compileExpression(source: Source, span: Span = { start: 0, end: source.text.length }): Expression {
  const expression = parse(source, span);
  const subset = new SubsetCheck(source);
  subset.visit(expression.ast, undefined);
  const { valid, type, error } = expression.check();
  if (!valid) throw errorOf(source, error);
  for (const node of subset.divisions) overrideDivision(node);
  if (source.field === 'filter' && type !== 'bool' && type !== 'dyn') {
    throw new ExpressionError(source, span, `a filter must be true or false, but this has the type ${type}`);
  }
  return expression as Expression;
}

/** Parses the part of the source's text within `span`. Positions in the tree refer to the whole text. */
export function parse(source: Source, { start, end }: Span): ReturnType<typeof environment.parse> {
  const { length } = source.text;
  if (length > queryLimits.expressionLength) {
    const reason = `it has ${length} characters, but the limit is ${queryLimits.expressionLength}`;
    throw new ExpressionError(source, { start: queryLimits.expressionLength, end: length }, reason);
  }
  try {
    return environment.parse(' '.repeat(start) + source.text.slice(start, end));
  } catch (error) {
    throw errorOf(source, error);
  }
}

/** Describes what an expression threw, on one line. */
export function reasonOf(error: unknown): string {
  const { summary, message } = error as { summary?: string; message: string };
  const reason = shortened(withPublicNames(summary ?? message));
  return reason.charAt(0).toLowerCase() + reason.slice(1);
}

/** What people who know SQL type, by the text at which the parser stops. */
const sqlHabits: readonly (readonly [RegExp, string])[] = [
  [/^=(?!=)/, 'use == to compare'],
  [/^(and|or)\b/i, 'use && for AND, and || for OR'],
  [/^i?like\b/i, 'use contains(), startsWith() or matches(), as in text.contains("timeout")'],
  [/^is\s+(not\s+)?null\b/i, 'use == null, or has(value.NAME) to check that a field exists'],
  [/^\*$/, 'use value for the whole value, or select nothing for whole records'],
];

/** A field after a dot whose name is quoted, or has spaces, hyphens or letters that CEL does not allow there. */
const irregularField =
  /(?<![\w.])([a-z_][\w.]*)\.(?:(["'`])(.+?)\2|([\p{L}\p{N}_@$]+(?:[ -](?!(?:and|or|not|in|is|as|between|asc|desc)\b)[\p{L}\p{N}_]+)*))/giu;

function syntaxAdvice(text: string, position: number): string | undefined {
  if (/\bcount\s*\(\s*distinct\b/i.test(text)) return 'use count_distinct(x)';
  return sqlHabits.find(([pattern]) => pattern.test(text.slice(position)))?.[1] ?? bracketAdvice(text, position);
}

/** Suggests the index syntax if the mistake is within such a field. */
function bracketAdvice(text: string, position: number): string | undefined {
  for (const { 0: whole, 1: parent = '', 3: quoted, 4: bare = '', index } of text.matchAll(irregularField)) {
    const isWithin = position >= index + parent.length && position < index + whole.length;
    if (!isWithin || /^[a-z_]\w*$/i.test(bare)) continue;
    return `if this is the name of a field, write ${parent}[${JSON.stringify(quoted ?? bare)}]`;
  }
  return undefined;
}

function errorOf(source: Source, error: unknown): ExpressionError {
  const span = (error as { range?: Span }).range ?? { start: 0, end: source.text.length };
  const rest = source.text.slice(span.start);
  const isSyntax = (error as Error).name === 'ParseError';
  const advice = isSyntax ? syntaxAdvice(source.text, span.start) : undefined;
  if (advice !== undefined) return new ExpressionError(source, span, `syntax error: ${advice}`);
  // For a stray word, the parser's message names only its last letter.
  const word = isSyntax ? /^[a-z_]\w*/i.exec(rest)?.[0] : undefined;
  return new ExpressionError(source, span, word === undefined ? reasonOf(error) : `unexpected "${shortened(word)}"`);
}

/** Refuses whatever is outside the subset, and gives redefined variables and functions their internal names. */
class SubsetCheck {
  /** The `/` and `%` nodes that were visited. */
  readonly divisions: ASTNode[] = [];
  readonly #source: Source;
  readonly #variables: readonly string[];

  constructor(source: Source) {
    this.#source = source;
    this.#variables = source.field === 'key' ? keyVariables : recordVariables;
  }

  /** `loopVariable` is set inside the body of a macro. */
  visit(node: ASTNode, loopVariable: string | undefined): void {
    for (const child of this.#checkedChildren(node, loopVariable)) this.visit(child, loopVariable);
  }

  #checkedChildren(node: ASTNode, loopVariable: string | undefined): readonly ASTNode[] {
    switch (node.op) {
      case 'value':
        return [];
      case 'id':
        if (node.args !== loopVariable && !typeNames.has(node.args)) this.#checkVariable(node);
        return [];
      case '.':
      case '.?':
        return [node.args[0]];
      case '!_':
      case '-_':
        return [node.args];
      case 'call':
        return this.#checkFunction(node);
      case 'rcall':
        return macros.has(node.args[0]) ? this.#checkMacro(node, loopVariable) : this.#checkMethod(node);
      case 'map':
        for (const [key] of node.args) this.#checkMapKey(key);
        return node.args.map(([, value]) => value);
      case '==':
      case '!=':
        this.#checkTextComparison(node.args[0], node.args[1]);
        this.#checkTextComparison(node.args[1], node.args[0]);
        return node.args;
      case '/':
      case '%':
        this.divisions.push(node);
        return node.args;
      default:
        return node.args;
    }
  }

  #checkVariable(node: NodeOf<'id'>): void {
    if (!this.#variables.includes(node.args)) {
      const fields = 'a JSON field is value.NAME or value["unit price"], and text needs quotes';
      const hint =
        bracketAdvice(this.#source.text, node.start) ?? `the variables are ${this.#variables.join(', ')}; ${fields}`;
      this.#refuse(node, `unknown variable "${node.args}": ${hint}`);
    }
    Object.assign(node, { args: internalVariableName(node.args) });
  }

  #checkFunction(node: NodeOf<'call'>): readonly ASTNode[] {
    const [name, operands] = node.args;
    const nameSpan = { start: node.start, end: node.start + name.length };
    if ((aggregateFunctions as readonly string[]).includes(name)) {
      this.#refuse(nameSpan, `${name}() is an aggregate function, so it must be a whole entry of select`);
    }
    if (!functions.has(name)) this.#refuse(nameSpan, `unknown function "${name}"`);
    if (name === 'has' && operands.length === 1) this.#checkHas(node, operands[0] as ASTNode);
    // A mistake in a constant, such as a date without a time, would otherwise fail for every record.
    if (operands.length === 1 && operands[0]?.op === 'value') {
      try {
        environment.evaluate(internalName(name) + node.input.slice(nameSpan.end, node.end));
      } catch (error) {
        this.#refuse(node, reasonOf(error));
      }
    }
    node.args[0] = internalName(name);
    return operands;
  }

  #checkHas(call: ASTNode, field: ASTNode): void {
    if (field.op !== '.' && field.op !== '[]') {
      this.#refuse(field, 'has() takes a field, as in has(value.price) or has(value["unit price"])');
    }
    overrideHas(call, field.args[0], field.args[1]);
  }

  #checkMethod(node: NodeOf<'rcall'>): readonly ASTNode[] {
    const [name, receiver, operands] = node.args;
    if (!methods.has(name)) this.#refuse(methodSpan(node), `unknown method "${name}"`);
    if (name === 'matches' && operands[0] !== undefined) this.#checkPattern(operands[0]);
    node.args[0] = internalName(name);
    return [receiver, ...operands];
  }

  #checkPattern(node: ASTNode): void {
    if (node.op !== 'value' || typeof node.args !== 'string') this.#refuse(node, 'a pattern must be a string literal');
    let size: number;
    try {
      size = patternOf(node.args).programSize();
    } catch (error) {
      this.#refuse(node, reasonOf(error));
    }
    if (size > queryLimits.patternSize) this.#refuse(node, 'the pattern is too complex: use smaller repeat counts');
  }

  /** Without nesting, the number of iterations is linear in the size of the record. */
  #checkMacro(node: NodeOf<'rcall'>, loopVariable: string | undefined): readonly ASTNode[] {
    const [name, receiver, [variable, ...body]] = node.args;
    if (loopVariable !== undefined) this.#refuse(methodSpan(node), `${name}() cannot be nested in another loop`);
    if (variable?.op !== 'id' || body.length === 0) {
      this.#refuse(methodSpan(node), `${name}() takes a variable and an expression, as in list.${name}(x, x > 0)`);
    }
    if (recordVariables.includes(variable.args)) this.#refuse(variable, `"${variable.args}" is already a variable`);
    for (const part of body) this.visit(part, variable.args);
    return [receiver];
  }

  #checkMapKey(key: ASTNode): void {
    if (key.op !== 'value' || typeof key.args !== 'string') this.#refuse(key, 'a map key must be a string literal');
    if (reservedKeys.includes(key.args)) this.#refuse(key, `"${key.args}" cannot be a key of a map literal`);
  }

  /** `key == 42` passes the type check, because `key` is dynamic, but it could never match. */
  #checkTextComparison(variable: ASTNode, other: ASTNode): void {
    if (variable.op !== 'id' || (variable.args !== 'key' && variable.args !== 'text') || other.op !== 'value') return;
    if (other.args !== null && typeof other.args !== 'string') {
      this.#refuse(other, `${variable.args} is a string: put the value in quotes`);
    }
  }

  #refuse(span: Span, reason: string): never {
    throw new ExpressionError(this.#source, span, reason);
  }
}

function methodSpan({ input, args: [name, receiver] }: NodeOf<'rcall'>): Span {
  const start = input.indexOf(name, receiver.end);
  return { start, end: start + name.length };
}
