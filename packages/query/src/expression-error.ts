import { DomainError } from '@fleetmq/shared';

/** One expression of a request. */
export interface Source {
  readonly field: 'filter' | 'select' | 'group_by' | 'key';
  /** The index in a repeated field, and otherwise 0. */
  readonly index: number;
  readonly text: string;
}

export interface Span {
  readonly start: number;
  readonly end: number;
}

export interface ExpressionPosition extends Source, Span {
  readonly reason: string;
}

/** How much of a long expression is shown on each side of the position. */
const contextLength = 60;

/** An INVALID_REQUEST whose message shows the expression with a marker under the mistake. */
export class ExpressionError extends DomainError {
  readonly position: ExpressionPosition;

  constructor(source: Source, span: Span, reason: string) {
    const { field, index, text } = source;
    const start = Math.min(span.start, text.length);
    const end = Math.max(start, Math.min(span.end, text.length));
    const from = Math.max(0, start - contextLength);
    const line = printable(text.slice(from, start + contextLength));
    const marker = ' '.repeat(start - from) + '^'.repeat(Math.max(1, Math.min(end - start, contextLength)));
    const shown = shortened(reason);
    super('INVALID_REQUEST', `invalid ${field} expression: ${shown}\n  ${line}\n  ${marker}`);
    this.position = { field, index, text, start, end, reason: shown };
  }
}

/** Makes text that came from a user or a record safe to show on one line. */
export function shortened(text: string): string {
  return printable(text.length > 300 ? `${text.slice(0, 297)}...` : text);
}

function printable(text: string): string {
  return text.replace(/\p{Cc}/gu, ' ').toWellFormed();
}
