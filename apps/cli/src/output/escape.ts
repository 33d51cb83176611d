/** Keeps text from users and servers inert in a terminal and in a shell. */
export { escapeBytes, escapeJson, escapeText } from '@fleetmq/client/formats';
export { shellWord } from '@fleetmq/shared';
