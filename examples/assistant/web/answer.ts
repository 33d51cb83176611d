/** Joins a conversation's questions with their answers, which come from the stored turn, or until then from the job's stream. */
import { JobError } from '@fleetmq/client/page';
import { useEffect, useMemo, useState } from 'react';
import { askedTopic, type Question, type Turn, turnsTopic } from '../shared.ts';
import { questions, useRecords } from './conversations.ts';

export interface LiveTurn extends Omit<Turn, 'state'> {
  readonly state: Turn['state'] | 'writing' | 'restarted' | 'failed';
}

type Progress = Omit<LiveTurn, 'question'>;

export const isRunning = ({ state }: LiveTurn): boolean => state === 'writing' || state === 'restarted';

/** Two tabs can ask at the same time, so Stop cancels every unfinished question. */
export function stopAll(turns: readonly LiveTurn[]): Promise<unknown> {
  return Promise.all(turns.filter(isRunning).map(({ id }) => questions.cancel(id)));
}

/** Returns a turn for each question, and whether they have loaded. */
export function useTurns(conversation: string): [LiveTurn[], boolean] {
  const [asked, hasAsked] = useRecords<Question>(askedTopic, conversation);
  const [stored, hasStored] = useRecords<Turn>(turnsTopic, conversation);
  const [streamed, setStreamed] = useState<readonly Progress[]>([]);
  const turns = useMemo(() => {
    if (!hasStored) return [];
    const answers = new Map([...streamed, ...stored].map((answer) => [answer.id, answer]));
    return asked.map((each): LiveTurn => ({ ...each, answer: '', state: 'writing', ...answers.get(each.id) }));
  }, [asked, stored, hasStored, streamed]);

  // A conversation's jobs run in order, so only the first unfinished one can have new chunks.
  const runningId = turns.find(isRunning)?.id;
  useEffect(() => {
    if (runningId === undefined) return;
    const leaving = new AbortController();
    // A view has 50 questions, so older answers are no longer needed.
    const show = (progress: Progress): void =>
      setStreamed((all) => [...all.filter(({ id }) => id !== progress.id), progress].slice(-50));
    void follow(runningId, leaving.signal, show);
    return () => leaving.abort();
  }, [runningId]);
  return [turns, hasAsked && hasStored];
}

/** The stream starts at the first chunk, however late a tab joins. */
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
