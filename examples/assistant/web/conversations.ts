/** How a page asks a question, and reads the user's conversations. Every tab gets the same from the gateway, so none stores anything. */
import { codec, type PageQueue } from '@fleetmq/client/page';
import { useMemo } from 'react';
import { client, user } from '../../common/web/api.ts';
import { useLive, useRows } from '../../common/web/hooks.ts';
import {
  type Conversation,
  conversationsTopic,
  type Question,
  questionsQueue,
  type Turn,
  turnsTopic,
} from '../shared.ts';

export const questions: PageQueue<string, unknown, string> = client.queue(questionsQueue, { value: codec.string });
const producer = client.producer({ value: codec.json<Conversation>() });

/** Adds the job first, so that a tab which learns of the question can always find it. */
export async function ask(conversation: string, title: string, latest: Question): Promise<void> {
  const key = `${user.id}/${conversation}`;
  await questions.add(latest.question, { key, jobId: latest.id });
  await producer.send(conversationsTopic, { title, latest, askedAtMs: Date.now() }, { key });
}

/** Returns the conversations by their IDs, and whether they have loaded. */
export function useConversations(): [Map<string, Conversation>, boolean] {
  return useRows<Conversation>(conversationsTopic, `${user.id}/`);
}

export interface History {
  readonly turns: readonly Turn[];
  /** The latest question, if it has no turn: its job is waiting or running, or has ended without one. */
  readonly open: Question | undefined;
  readonly isLoaded: boolean;
}

export function useHistory(id: string, conversation: Conversation | undefined): History {
  const view = useMemo(
    () => client.view({ topic: turnsTopic, onlyKeys: [`${user.id}/${id}`], value: codec.json<Turn>() }),
    [id],
  );
  const { records, status } = useLive(view);
  const turns = records.map(({ value }) => value);
  const isLoaded = status !== 'loading';
  const latest = conversation?.latest;
  const hasTurn = turns.some((turn) => turn.id === latest?.id);
  return { turns, open: isLoaded && !hasTurn ? latest : undefined, isLoaded };
}
