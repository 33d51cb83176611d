import { InvalidExpressionError, type QueryOptions } from '@fleetmq/client/web';
import { useEffect, useState } from 'preact/hooks';
import { useClient } from '../state/client.ts';
import { useTopicSchema } from '../topics/topic-schema.tsx';
import { plainTextOf } from './filter.ts';

type Expressions = Pick<QueryOptions, 'where' | 'select' | 'groupBy'>;

const typingPauseMs = 250;
/** How many characters are shown on each side of a mistake. */
const contextLength = 40;

/** Has the gateway check expressions when typing pauses, and returns the props that mark the field with the mistake. */
export function useExpressionCheck(given: Expressions) {
  const isPlainText = plainTextOf(given.where ?? '') !== undefined;
  const expressions = isPlainText ? { ...given, where: '' } : given;
  const client = useClient();
  // The gateway searches the stored bytes, in which only strings are text.
  const textHint = useTopicSchema().codec
    ? 'Finds this text in keys and string fields. For numbers, enums and times, use an expression such as value.id == 7.'
    : 'Finds this text in keys and values, in any case.';
  const key = JSON.stringify(expressions);
  const [result, setResult] = useState<{ checked: Expressions; error: InvalidExpressionError } | undefined>(undefined);
  useEffect(() => {
    const stopping = new AbortController();
    const check = async (): Promise<void> => {
      // Any other failure is reported when the query runs.
      const validation = await client.validateQuery({ ...expressions, signal: stopping.signal }).catch(() => undefined);
      if (stopping.signal.aborted) return;
      const error = validation?.isValid === false ? validation.error : undefined;
      setResult(error instanceof InvalidExpressionError ? { checked: expressions, error } : undefined);
    };
    const isBlank = !Object.values(expressions).some((each) => each?.length);
    const timer = setTimeout(isBlank ? () => setResult(undefined) : check, typingPauseMs);
    return () => {
      stopping.abort();
      clearTimeout(timer);
    };
  }, [client, key]);

  return (option: keyof Expressions) => {
    if (option === 'where' && isPlainText) return { 'aria-invalid': false, hint: textHint };
    if (result?.error.option !== option) return { 'aria-invalid': false };
    const { reason, index, start, end } = result.error;
    const text = (option === 'where' ? result.checked.where : result.checked[option]?.[index]) ?? '';
    const hint = (
      <div class="mistake" role="alert">
        {reason}
        <code>
          {text.slice(Math.max(0, start - contextLength), start)}
          <mark>{text.slice(start, end) || ' '}</mark>
          {text.slice(end, end + contextLength)}
        </code>
        {option === 'where' && <span class="muted">To search for it as plain text, put it in quotes.</span>}
      </div>
    );
    return { 'aria-invalid': true, hint };
  };
}
