/** Answers each question with a model. It streams the answer as it grows, and then stores the finished turn. */
import { type Client, codec, type RunningJob, type Worker } from '@fleetmq/client/node';
import type { Model } from './model.ts';
import { type Question, questionsQueue, type Turn, turnsTopic } from './shared.ts';

const streamTopic = 'assistant.chunks';

export async function createTopics({ admin }: Client): Promise<void> {
  await admin.createTopic(turnsTopic, { config: { 'retention.ms': '30d' }, ifNotExists: true });
  // Chunks are needed only for as long as the queue remembers their job.
  const config = { 'retention.ms': '1d', 'segment.ms': '1h', 'backup.enable': 'false' };
  await admin.createTopic(streamTopic, { config, ifNotExists: true });
  await admin.queues.create(questionsQueue, {
    streamTopic,
    attempts: 3,
    backoffMs: 500,
    keepResultsMs: 3_600_000,
    keepDeadMs: 3_600_000,
    ifNotExists: true,
  });
}

export function startWorker(client: Client, model: Model): Worker<string, Question> {
  const turns = { topic: turnsTopic, value: codec.json<Turn>() };
  const producer = client.producer({ value: turns.value });

  async function answerQuestion(job: RunningJob<string, Question>): Promise<void> {
    const { id, question } = job.value;
    const conversation = job.key!;
    const { records } = await client.history({ ...turns, onlyKeys: [conversation], limit: 20 });
    const earlier = records.map(({ value }) => value!);
    // An earlier run may have stored its turn, and crashed before it could complete the job.
    const stored = earlier.find((turn) => turn.id === id);
    if (stored !== undefined) return await job.write(stored.answer);

    let answer = '';
    for await (const chunk of model({ question, earlier, signal: job.signal })) {
      answer += chunk;
      // The worker keeps the chunks in order, and fails the attempt if it cannot store one.
      void job.write(chunk);
    }
    await producer.send(turnsTopic, { id, question, answer }, { key: conversation });
  }

  const questions = client.queue(questionsQueue, { value: codec.json<Question>() });
  return questions.work(answerQuestion, { concurrency: 16, timeoutMs: 300_000 });
}
