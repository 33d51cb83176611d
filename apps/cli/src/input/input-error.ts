/** The input cannot be read as it is. The message names the cause, and `advice` says what the user can do about it. */
export class InputError extends Error {
  readonly advice: string | undefined;

  constructor(message: string, advice?: string) {
    super(message);
    this.name = 'InputError';
    this.advice = advice;
  }
}
