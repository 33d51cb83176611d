/** A transport for the AI SDK's `useChat`. Each question is a job, so its answer outlasts a reload or a lost connection. */
import { JobError } from '@fleetmq/client/page';
import { type ChatTransport, createUIMessageStream, type UIMessage, type UIMessageChunk } from 'ai';
import { ask, questionOf, questions } from './conversations.ts';

export interface QueueTransport extends ChatTransport<UIMessage> {
  /** Stops the worker. `useChat` also calls its own `stop` when it unmounts, so that only stops reading. */
  cancel(): Promise<unknown>;
}

export const textOf = ({ parts }: UIMessage): string =>
  parts.map((part) => (part.type === 'text' ? part.text : '')).join('');

export function queueTransport(): QueueTransport {
  let jobId: string | undefined;
  return {
    async sendMessages({ chatId, messages, abortSignal }) {
      const asked = questionOf(chatId, textOf(messages.at(-1)!));
      jobId = asked.id;
      await ask(chatId, textOf(messages[0]!), asked);
      return answerOf(asked.id, abortSignal);
    },
    // `useTurns` follows the answers that began before a reload or in another tab.
    reconnectToStream: async () => null,
    cancel: async () => jobId && questions.cancel(jobId),
  };
}

function answerOf(id: string, signal: AbortSignal | undefined): ReadableStream<UIMessageChunk> {
  return createUIMessageStream({
    onError: (error) => (error as Error).message,
    async execute({ writer }) {
      writer.write({ type: 'start', messageId: `answer-${id}` });
      writer.write({ type: 'text-start', id });
      try {
        for await (const event of questions.stream(id, { signal })) {
          if (event.type === 'chunk') writer.write({ type: 'text-delta', id, delta: event.chunk });
          if (event.type === 'restart') {
            writer.write({ type: 'reset-step' });
            writer.write({ type: 'text-start', id });
          }
        }
      } catch (error) {
        if (!(error instanceof JobError && error.state === 'cancelled')) throw error;
      }
      writer.write({ type: 'text-end', id });
      writer.write({ type: 'finish' });
    },
  });
}
