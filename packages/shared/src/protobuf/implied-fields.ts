/** The only field numbers that cannot be generated, because no message in proto/ declares them. */

/** Protobuf encodes each entry of a map as a message with these fields. */
export const mapEntryField = { key: 1, value: 2 } as const;

/** Some of our binary formats are not protobuf, but write their texts as fields, which all have this number. */
export const inlineTextField = 1;
