/** What the page and the worker agree on. Each job and each turn has its conversation as the key. */

/** A queue with a job for each question. */
export const questionsQueue = 'assistant.questions';
/** A topic with a record for each answered question. */
export const turnsTopic = 'assistant.turns';

export interface Question {
  /** This is also the job's ID. */
  readonly id: string;
  readonly question: string;
}

export interface Turn extends Question {
  readonly answer: string;
}
