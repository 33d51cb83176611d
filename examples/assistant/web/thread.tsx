/** The open conversation, and the form for its next question. */
import { type ReactNode, useState } from 'react';
import { showError } from '../../common/web/api.ts';
import { Prompt } from '../../common/web/prompt.tsx';
import type { Conversation } from '../shared.ts';
import { isRunning, type LiveTurn, stopAll, useTurns } from './answer.ts';
import { ask, questionOf } from './conversations.ts';

const suggestions = [
  'What happens if I reload the page?',
  'What if the job has to restart?',
  'What if every attempt fails?',
];

interface Props {
  readonly id: string;
  readonly conversation: Conversation | undefined;
  /** The address does not name the conversation yet. */
  readonly isNew: boolean;
}

export function Thread({ id, conversation, isNew }: Props): ReactNode {
  const [turns] = useTurns(id);
  // This tab shows its question at once, so that it can be stopped, and cannot be asked twice.
  const [own, setOwn] = useState<LiveTurn>();
  if (turns.some((turn) => turn.id === own?.id)) setOwn(undefined);
  const shown = own ? [...turns, own] : turns;

  async function submit(question: string): Promise<void> {
    const asked = questionOf(id, question);
    setOwn({ ...asked, answer: '', state: 'writing' });
    try {
      await ask(id, conversation?.title ?? question, asked);
    } catch (error) {
      setOwn(undefined);
      throw error;
    }
    if (isNew) location.hash = id;
  }
  const askButton = (question: string, label: string): ReactNode => (
    <button key={label} type="button" className="outlined" onClick={() => submit(question).catch(showError)}>
      {label}
    </button>
  );
  return (
    <>
      <div className="history" role="log">
        {isNew && shown.length === 0 && (
          <section>
            <h2>What would you like to know?</h2>
            <p>
              Each question is a job, and a worker streams its answer. The model is a script that knows these three:
            </p>
            {suggestions.map((question) => askButton(question, question))}
          </section>
        )}
        <ol>
          {shown.map(({ id, question, answer, state }) => (
            <li key={id} className={state}>
              <p className="question">{question}</p>
              {state === 'restarted' && <small>The last attempt broke off, so the answer starts again.</small>}
              <p className="answer">{answer}</p>
              {state === 'stopped' && <small>You stopped this answer.</small>}
              {state === 'failed' && id === shown.at(-1)?.id && askButton(question, 'Try again')}
            </li>
          ))}
        </ol>
      </div>
      <Prompt
        label="Question"
        button="Ask"
        onSubmit={submit}
        onStop={shown.some(isRunning) ? () => stopAll(shown) : undefined}
      />
    </>
  );
}
