/** One conversation with the AI SDK's `useChat`, which transport.ts connects to the same queue and worker. */
import { useChat } from '@ai-sdk/react';
import type { UIMessage } from 'ai';
import { type ReactNode, useEffect, useRef, useState } from 'react';
import { useHash } from '../../common/web/hooks.ts';
import { Prompt } from '../../common/web/prompt.tsx';
import { renderAfterLogin } from '../../common/web/session.tsx';
import { isRunning, type LiveTurn, stopAll, useTurns } from './answer.ts';
import { queueTransport, textOf } from './transport.ts';

function Chat({ id }: { readonly id: string }): ReactNode {
  const [turns, isLoaded] = useTurns(id);
  const [transport] = useState(queueTransport);
  const failure = useRef<Error>(undefined);
  const { messages, setMessages, sendMessage, status } = useChat({
    id,
    transport,
    onError(error) {
      failure.current = error;
    },
  });
  const isAsking = status === 'submitted' || status === 'streaming';
  // The hook knows only what this tab has asked. Whenever it is idle, it gets the conversation that all tabs share.
  useEffect(() => {
    if (!isAsking) setMessages(turns.flatMap(messagesOf));
  }, [isAsking, turns, setMessages]);

  /** `sendMessage` never rejects, but the form needs a rejection to give the question back. */
  async function submit(text: string): Promise<void> {
    failure.current = undefined;
    await sendMessage({ text });
    if (failure.current) throw failure.current;
  }
  const stop = () => Promise.all([stopAll(turns), isAsking && transport.cancel()]);
  if (!isLoaded) return <p className="loading">Connecting…</p>;
  return (
    <main>
      <div className="history" role="log">
        <ol>
          {messages.map((message) => (
            <li key={message.id}>
              <p className={message.role === 'user' ? 'question' : 'answer'}>{textOf(message)}</p>
            </li>
          ))}
        </ol>
      </div>
      <Prompt
        label="Question"
        button="Ask"
        onSubmit={submit}
        onStop={isAsking || turns.some(isRunning) ? stop : undefined}
      />
    </main>
  );
}

function messagesOf({ id, question, answer }: LiveTurn): UIMessage[] {
  return [
    { id, role: 'user', parts: [{ type: 'text', text: question }] },
    { id: `answer-${id}`, role: 'assistant', parts: [{ type: 'text', text: answer }] },
  ];
}

function OpenChat(): ReactNode {
  const id = useHash();
  return <Chat key={id} id={id} />;
}

if (location.hash === '') location.replace(`#${crypto.randomUUID()}`);
renderAfterLogin(<OpenChat />);
