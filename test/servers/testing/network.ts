/** Loopback addresses for servers whose ports are fixed. */

/** Only Linux has all of 127.0.0.0/8. */
export const needsLoopbackNetwork = { skip: process.platform !== 'linux' && 'needs Linux' };

/** Each test file has its own addresses. Append a machine's number to this. */
export const network = `127.${1 + ((process.pid >> 8) % 250)}.${process.pid % 256}.`;
