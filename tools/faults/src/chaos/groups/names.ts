/** The names that the harness and the members share. */
export const group = 'readers';
export const inputTopic = 'in';
export const outputTopic = 'out';
