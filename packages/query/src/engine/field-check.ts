/**
 * Refuses an expression that reads a field of `value` which none of the topics' schemas has, or that compares a field with
 * a literal that it can never equal.
 */
import { suggestion } from '@fleetmq/shared';
import type { ASTNode } from '@marcbachmann/cel-js';
import { ExpressionError, type Source } from '../expression-error.ts';
import { macros } from './environment.ts';
import type { Shape } from './shapes.ts';

/** The shapes that a value has in the query's topics. Undefined if one of them is unknown. */
export type Shapes = readonly Shape[] | undefined;

export function allKnown(shapes: readonly (Shape | undefined)[]): Shapes {
  return shapes.length > 0 && shapes.every((shape) => shape !== undefined) ? shapes : undefined;
}

/** Returns the shapes of the node's result. `variables` has those of `value` and of a macro's variable. */
export function checkFields(source: Source, node: ASTNode, variables: ReadonlyMap<string, Shapes>): Shapes {
  const visit = (child: ASTNode): Shapes => checkFields(source, child, variables);
  switch (node.op) {
    case 'value':
      return undefined;
    case 'id':
      return variables.get(node.args);
    case '.':
    case '.?':
      return fieldOf(source, node, visit(node.args[0]), node.args[1]);
    case '[]': {
      const [container, key] = [visit(node.args[0]), node.args[1]];
      if (key.op === 'value' && typeof key.args === 'string') return fieldOf(source, node, container, key.args);
      visit(key);
      return container && allKnown(container.map((shape) => shape.child(undefined)));
    }
    case '==':
    case '!=': {
      const [left, right] = node.args;
      const [leftShapes, rightShapes] = [visit(left), visit(right)];
      checkLiteral(source, left, rightShapes);
      checkLiteral(source, right, leftShapes);
      return undefined;
    }
    case 'in': {
      const [item, container] = node.args;
      const shapes = visit(item);
      visit(container);
      if (container.op === 'list') for (const literal of container.args) checkLiteral(source, literal, shapes);
      return undefined;
    }
    case 'rcall':
      return checkMethod(source, node, variables);
    default:
      for (const child of [node.args].flat(2)) if (typeof child !== 'string') visit(child);
      return undefined;
  }
}

function checkLiteral(source: Source, node: ASTNode, shapes: Shapes): void {
  if (node.op !== 'value') return;
  const reasons = shapes?.map((shape) => shape.neverEquals?.(node.args)) ?? [];
  if (reasons[0] !== undefined && !reasons.includes(undefined)) throw new ExpressionError(source, node, reasons[0]);
}

function checkMethod(
  source: Source,
  node: Extract<ASTNode, { op: 'rcall' }>,
  variables: ReadonlyMap<string, Shapes>,
): Shapes {
  const [name, receiver, operands] = node.args;
  const shapes = checkFields(source, receiver, variables);
  const inner = new Map(variables);
  if (macros.has(name) && operands[0]?.op === 'id') {
    inner.set(operands[0].args, shapes && allKnown(shapes.map((shape) => shape.child(undefined))));
  }
  for (const operand of operands) checkFields(source, operand, inner);
  return name === 'filter' ? shapes : undefined;
}

function fieldOf(source: Source, node: ASTNode, shapes: Shapes, name: string): Shapes {
  if (shapes === undefined) return undefined;
  const isIndex = node.op === '[]';
  const having = shapes.filter(
    ({ fields, isOpen }) => fields === undefined || fields.includes(name) || (isIndex && isOpen),
  );
  if (having.length > 0) return allKnown(having.map((shape) => shape.child(name)));
  const names = [...new Set(shapes.flatMap(({ fields = [] }) => fields))];
  const known =
    names.length === 0
      ? ': that value has no fields'
      : suggestion(name, names) || `; the fields are ${names.join(', ')}`;
  const other = shapes.some(({ isOpen }) => isOpen) ? ` To read an undeclared field, write ["${name}"].` : '';
  const span = { start: isIndex ? node.start : node.end - name.length, end: node.end };
  throw new ExpressionError(source, span, `the schema has no field "${name}"${known}${other && '.'}${other}`);
}
