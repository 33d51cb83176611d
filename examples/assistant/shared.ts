/** What the page and the backend agree on. Every job and record has the key `USER/CONVERSATION`, made of two random IDs. */

/** A queue with a job for each question. The job's value is the question's text. */
export const questionsQueue = 'assistant.questions';
/** A topic with each `Question`, from which any tab learns which jobs to follow. Pages write to it. */
export const askedTopic = 'assistant.asked';
/** A topic with a `Turn` for each question that was answered or stopped. Only workers write to it. */
export const turnsTopic = 'assistant.turns';
/** A table with a `Conversation` for each key. Pages write to it. */
export const conversationsTopic = 'assistant.conversations';

export interface Question {
  /** This is also the job's ID. */
  readonly id: string;
  readonly question: string;
}

export interface Turn extends Question {
  readonly answer: string;
  readonly state: 'answered' | 'stopped';
}

export interface Conversation {
  readonly title: string;
  readonly askedAtMs: number;
}
