/** Only a buffer or response that holds a record of over 3 MiB is larger than this. */
export const ordinaryBufferBytesMax: number = 4 * 1024 * 1024;
