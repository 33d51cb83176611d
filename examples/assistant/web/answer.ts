/** Follows the answer to a question as it grows. The stream starts at the first chunk, however late a tab joins. */
import { JobError } from '@fleetmq/client/page';
import { useEffect, useState } from 'react';
import type { Question, Turn } from '../shared.ts';
import { questions } from './conversations.ts';

export interface LiveTurn extends Omit<Turn, 'state'> {
  readonly state: Turn['state'] | 'writing' | 'restarted' | 'failed';
}

type Progress = Omit<LiveTurn, 'question'>;

export function useLiveTurn(open: Question | undefined): LiveTurn | undefined {
  const [progress, setProgress] = useState<Progress>();
  const id = open?.id;
  useEffect(() => {
    if (id === undefined) return;
    const leaving = new AbortController();
    void follow(id, leaving.signal, setProgress);
    return () => leaving.abort();
  }, [id]);
  if (open === undefined) return undefined;
  return progress?.id === open.id ? { ...open, ...progress } : { ...open, answer: '', state: 'writing' };
}

async function follow(id: string, signal: AbortSignal, show: (progress: Progress) => void): Promise<void> {
  let answer = '';
  let state: Progress['state'] = 'writing';
  try {
    for await (const event of questions.stream(id, { signal })) {
      if (event.type === 'chunk') answer += event.chunk;
      if (event.type === 'result') state = 'answered';
      if (event.type === 'restart') {
        answer = '';
        state = 'restarted';
      }
      show({ id, answer, state });
    }
  } catch (error) {
    if (signal.aborted) return;
    const ending = error instanceof JobError ? error.state : undefined;
    if (ending === 'cancelled') return show({ id, answer, state: 'stopped' });
    // The queue forgets a job after an hour.
    const reason = ending === 'unknown' ? '' : (error as Error).message;
    show({ id, answer: `There is no answer. ${reason}`, state: 'failed' });
  }
}
