/** A scripted stand-in for a language model, so that the example needs no network and no API key. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Turn } from './shared.ts';

export interface Prompt {
  readonly question: string;
  /** The conversation so far, oldest first. */
  readonly earlier: readonly Turn[];
  /** Aborts when the user presses Stop, the job times out, or the worker loses it. */
  readonly signal: AbortSignal;
}

/**
 * A real model goes here: send the prompt to your provider's streaming API, and yield each piece of text that it returns.
 * If the function throws, the job is retried.
 */
export type Model = (prompt: Prompt) => AsyncIterable<string>;

const wordMs = 60;
const script: [RegExp, string][] = [
  [
    /reload/i,
    'Try it now, while I am still writing, or open this address in a second tab. Your question is a job in a queue, and a ' +
      'worker appends each word of my answer to a topic. The page itself stores nothing.\n\nAfter a reload, it finds the job ' +
      'in your list of conversations, reads the words that it has missed, and then follows the new ones. The worker never ' +
      'notices that you were gone.\n\nOnly Stop reaches the worker, from any of your tabs. It cancels the job, which aborts ' +
      'the call of the model, and the words so far stay in the conversation.',
  ],
  [
    /restart|crash/i,
    'My first attempt at this answer broke off halfway, so the queue ran the job again. The page received a restart event, ' +
      'and discarded the words of that attempt. The same happens if a worker crashes.',
  ],
  [/fail/i, 'Every attempt at this answer breaks off halfway, so you will never read the end of it.'],
];
/** Every other attempt at a question about restarts fails. */
let restartCount = 0;

export async function* scriptedModel({ question, earlier, signal }: Prompt): AsyncGenerator<string> {
  const fallback = `I am only a script, so I cannot answer "${question}". That was question ${earlier.length + 1} of this conversation.`;
  const answer = script.find(([pattern]) => pattern.test(question))?.[1] ?? fallback;
  const breaksOff = /fail/i.test(question) || (/restart|crash/i.test(question) && restartCount++ % 2 === 0);
  const words = answer.split(/(?<= )/);
  for (const [index, word] of words.entries()) {
    if (breaksOff && index >= words.length / 2) throw new Error('the model is overloaded');
    await sleep(wordMs, undefined, { signal });
    yield word;
  }
}
