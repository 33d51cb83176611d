/** A transport for the AI SDK's `useChat`. Each question is a job, so its answer outlasts a reload or a lost connection. */
import { JobError } from '@fleetmq/client/page';
import { type ChatTransport, createUIMessageStream, type UIMessage, type UIMessageChunk } from 'ai';
import { ask, questions } from './conversations.ts';

export interface QueueTransport extends ChatTransport<UIMessage> {
  /** Stops the worker. `useChat` also calls its own `stop` when it unmounts, so that only stops reading. */
  cancel(): Promise<unknown>;
}

export const textOf = ({ parts }: UIMessage): string =>
  parts.map((part) => (part.type === 'text' ? part.text : '')).join('');

/** `openId` is the job of a question that has no answer yet, which the option `resume` continues. */
export function queueTransport(openId: string | undefined): QueueTransport {
  let jobId = openId;
  return {
    resumeStreamIsReplay: true,
    async sendMessages({ chatId, messages, abortSignal }) {
      const id = crypto.randomUUID();
      jobId = id;
      await ask(chatId, textOf(messages[0]!), { id, question: textOf(messages.at(-1)!) });
      return answerOf(id, abortSignal);
    },
    reconnectToStream: async ({ abortSignal }) => (jobId ? answerOf(jobId, abortSignal) : null),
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
