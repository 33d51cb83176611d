/** How a page asks a question, and reads the user's conversations. Every tab gets the same from the gateway, so none stores anything. */
import { codec, type PageQueue } from '@fleetmq/client/page';
import { useMemo } from 'react';
import { client, user } from '../../common/web/api.ts';
import { useLive, useRows } from '../../common/web/hooks.ts';
import { askedTopic, type Conversation, conversationsTopic, type Question, questionsQueue } from '../shared.ts';

export const questions: PageQueue<string, unknown, string> = client.queue(questionsQueue, { value: codec.string });
const producer = client.producer({ value: codec.json<Question | Conversation>() });

/** The last question that `ask` has not confirmed. Its job may exist all the same. */
let unconfirmed: { readonly conversation: string; readonly asked: Question } | undefined;

/** An unconfirmed question keeps its ID when the user asks it again, so the queue never answers it twice. */
export function questionOf(conversation: string, question: string): Question {
  if (unconfirmed?.conversation === conversation && unconfirmed.asked.question === question) return unconfirmed.asked;
  return { id: crypto.randomUUID(), question };
}

/** Adds the job first, so that a tab which learns of the question can always find it. */
export async function ask(conversation: string, title: string, asked: Question): Promise<void> {
  const key = `${user.id}/${conversation}`;
  unconfirmed = { conversation, asked };
  await questions.add(asked.question, { key, jobId: asked.id });
  await Promise.all([
    producer.send(askedTopic, asked, { key }),
    producer.send(conversationsTopic, { title, askedAtMs: Date.now() }, { key }),
  ]);
  if (unconfirmed?.asked === asked) unconfirmed = undefined;
}

/** Returns the conversations by their IDs, and whether they have loaded. */
export function useConversations(): [Map<string, Conversation>, boolean] {
  return useRows<Conversation>(conversationsTopic, `${user.id}/`);
}

/** Returns a conversation's questions or turns, oldest first, and whether they have loaded. */
export function useRecords<Value extends Question>(topic: string, conversation: string): [Value[], boolean] {
  const view = useMemo(() => {
    const onlyKeys = [`${user.id}/${conversation}`];
    return client.view({ topic, onlyKeys, value: codec.json<Value>(), idOf: ({ value }) => value.id });
  }, [topic, conversation]);
  const { records, status } = useLive(view);
  const values = useMemo(() => records.map(({ value }) => value), [records]);
  return [values, status === 'ready' || values.length > 0];
}
