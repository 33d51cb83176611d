/** The client side of SCRAM-SHA-256. It uses only WebCrypto, so it runs in Node and in browsers. */
export { fetchParameters, ScramClient } from './client.ts';
export { deriveCredential, type ScramCredential, scramIterations, scramMechanism } from './credential.ts';
export { saslMap } from './saslprep.ts';
