/** The open conversation: its finished turns from a view, and its latest answer from the job's stream. */
import type { ReactNode } from 'react';
import { showError } from '../../common/web/api.ts';
import { Prompt } from '../../common/web/prompt.tsx';
import type { Conversation } from '../shared.ts';
import { type LiveTurn, useLiveTurn } from './answer.ts';
import { ask, questions, useHistory } from './conversations.ts';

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
  const { turns, open } = useHistory(id, conversation);
  const live = useLiveTurn(open);
  const shown: readonly LiveTurn[] = live ? [...turns, live] : turns;
  const isRunning = live?.state === 'writing' || live?.state === 'restarted';

  async function submit(question: string): Promise<void> {
    await ask(id, conversation?.title ?? question, { id: crypto.randomUUID(), question });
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
              {state === 'failed' && askButton(question, 'Try again')}
            </li>
          ))}
        </ol>
      </div>
      <Prompt
        label="Question"
        button="Ask"
        onSubmit={submit}
        onStop={isRunning ? () => questions.cancel(live.id) : undefined}
      />
    </>
  );
}
