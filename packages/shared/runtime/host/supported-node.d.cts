/** Returns the sentence that refuses the running Node, or undefined if it is supported. */
export function oldNodeMessage(): string | undefined;

/** Prints that sentence and exits with code 1 if the running Node is not supported. */
export function exitOnOldNode(): void;
