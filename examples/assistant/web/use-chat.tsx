/** One conversation with the AI SDK's `useChat`, which transport.ts connects to the same queue and worker. */
import { useChat } from '@ai-sdk/react';
import type { UIMessage } from 'ai';
import { type ReactNode, useState } from 'react';
import { useHash } from '../../common/web/hooks.ts';
import { Prompt } from '../../common/web/prompt.tsx';
import { renderAfterLogin } from '../../common/web/session.tsx';
import { type History, useConversations, useHistory } from './conversations.ts';
import { queueTransport, textOf } from './transport.ts';

function Chat({ id, history }: { readonly id: string; readonly history: History }): ReactNode {
  const [transport] = useState(() => queueTransport(history.open?.id));
  const { messages, sendMessage, status, error } = useChat({
    id,
    transport,
    messages: messagesOf(history),
    resume: true,
  });
  const isRunning = status === 'submitted' || status === 'streaming';
  return (
    <main>
      <div className="history" role="log">
        <ol>
          {messages.map((message) => (
            <li key={message.id}>
              <p className={message.role === 'user' ? 'question' : 'answer'}>{textOf(message)}</p>
            </li>
          ))}
          {error && (
            <li className="failed">
              <p className="answer">{error.message}</p>
            </li>
          )}
        </ol>
      </div>
      <Prompt
        label="Question"
        button="Ask"
        onSubmit={(text) => sendMessage({ text })}
        onStop={isRunning ? transport.cancel : undefined}
      />
    </main>
  );
}

function messagesOf({ turns, open }: History): UIMessage[] {
  const message = (role: UIMessage['role'], id: string, text: string): UIMessage => ({
    id,
    role,
    parts: [{ type: 'text', text }],
  });
  const finished = turns.flatMap(({ id, question, answer }) => [
    message('user', id, question),
    message('assistant', `answer-${id}`, answer),
  ]);
  return open ? [...finished, message('user', open.id, open.question)] : finished;
}

/** `useChat` reads its earlier messages only once, so they must have loaded before it starts. */
function Loader(): ReactNode {
  const id = useHash();
  const [conversations, hasConversations] = useConversations();
  const history = useHistory(id, conversations.get(id));
  return hasConversations && history.isLoaded && <Chat key={id} id={id} history={history} />;
}

if (location.hash === '') location.replace(`#${crypto.randomUUID()}`);
renderAfterLogin(<Loader />);
