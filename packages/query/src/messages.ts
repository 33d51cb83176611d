/** The messages between a ProcessEvaluator and its child. */
import type { ErrorName } from '@fleetmq/shared';
import type { ExpressionPosition } from './expression-error.ts';
import type { Jobs } from './jobs.ts';

export interface JobMessage {
  readonly name: keyof Jobs;
  readonly input: Jobs[keyof Jobs]['input'];
  readonly deadlineMs: number;
}

export type Reply =
  | { readonly kind: 'ready' }
  | { readonly kind: 'done'; readonly result: Jobs[keyof Jobs]['result'] }
  | { readonly kind: 'invalid'; readonly position: ExpressionPosition }
  | { readonly kind: 'failed'; readonly code: ErrorName; readonly message: string; readonly retriable: boolean };
