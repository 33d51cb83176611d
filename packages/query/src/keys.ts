import type { Evaluator, KeysResult } from './jobs.ts';

/**
 * Computes a record key from each value, and stops at the first value for which the expression fails. With no values, it
 * only checks the expression. Rejects as `Evaluator.run` does.
 */
export async function evaluateKeys(
  evaluator: Evaluator,
  expression: string,
  values: readonly string[],
): Promise<KeysResult> {
  let keys: KeysResult['keys'] = [];
  for (;;) {
    const result = await evaluator.run('keys', { expression, values: values.slice(keys.length) });
    keys = keys.concat(result.keys);
    if (result.failure !== undefined || keys.length === values.length) return { keys, failure: result.failure };
  }
}
