/**
 * The checker's model of the object under test: its possible states and the effect of each operation. A model is pure,
 * and its states are values.
 */
import type { Operation } from './history.ts';

export interface Model<State, Op extends Operation> {
  /** Operations on different keys are independent, so each key is checked separately. */
  keyOf(operation: Op): string;
  readonly initial: State;
  /**
   * Returns the state after applying the operation, or undefined if its response is impossible in this state. For an
   * operation without a response (`info`), returns the state that it may have produced.
   */
  step(state: State, operation: Op): State | undefined;
  /**
   * Identifies the effect of an operation with an unknown outcome. Interchangeable operations get the same string.
   * Returns undefined if no response in the history can reveal whether it happened.
   */
  effectOf(operation: Op): string | undefined;
  /** Returns a string that is equal for two states only if the states are equal. */
  identify(state: State): string;
  /** Formats a state for a report. */
  describeState(state: State): string;
  /** Formats an operation's request and response for a report. */
  describe(operation: Op): string;
}
