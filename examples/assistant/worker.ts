/** Answers each question with a model. It streams the answer as it grows, and then stores the finished turn. */
import { type Client, codec, type RunningJob, type Worker } from '@fleetmq/client';
import type { Model } from './model.ts';
import { questionsQueue, type Turn, turnsTopic } from './shared.ts';

/** Answers up to `concurrency` conversations at a time. The questions of one conversation share a key, so they run in order. */
export function startWorker(client: Client, model: Model, concurrency: number): Worker<string, string> {
  const questions = client.queue(questionsQueue, { value: codec.string });
  const turns = { topic: turnsTopic, value: codec.json<Turn>() };
  const producer = client.producer({ value: turns.value });

  async function answerQuestion(job: RunningJob<string, string>): Promise<void> {
    const id = job.id!;
    const question = job.value;
    const conversation = job.key!;
    const { records } = await client.history({ ...turns, onlyKeys: [conversation], limit: 20 });
    const earlier = records.map(({ value }) => value!);
    // An earlier run may have stored its turn, and crashed before it could complete the job.
    const stored = earlier.find((turn) => turn.id === id);
    if (stored !== undefined) return await job.write(stored.answer);

    let answer = '';
    let state: Turn['state'] = 'answered';
    try {
      for await (const chunk of model({ question, earlier, signal: job.signal })) {
        answer += chunk;
        // The worker keeps the chunks in order, and fails the attempt if it cannot store one.
        void job.write(chunk);
      }
      job.signal.throwIfAborted();
    } catch (error) {
      // A timeout or a lost lease also aborts the signal, but then the job runs again.
      const isStopped = job.signal.aborted && (await questions.job(job))?.state === 'cancelled';
      if (!isStopped) throw error;
      state = 'stopped';
    }
    await producer.send(turnsTopic, { id, question, answer, state }, { key: conversation });
  }

  return questions.work(answerQuestion, { concurrency, timeoutMs: 300_000 });
}
