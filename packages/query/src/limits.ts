/** The fixed limits of a query. docs/reference/query-language.md lists them for users. */
export const queryLimits = {
  expressionLength: 4_096,
  /** Nodes in the syntax tree of one expression. */
  expressionNodes: 1_000,
  /** Instructions in a compiled regular expression. */
  patternSize: 10_000,
  selectEntries: 64,
  groupByEntries: 16,
  groups: 10_000,
  /** Characters in a group's key and in the strings that its `min` and `max` hold. */
  groupLength: 4_096,
  /** The memory of the values that all distinct counts and percentiles of a query hold. */
  valueBytes: 32 * 1024 * 1024,
  /** UTF-8 bytes in the cells of one row. */
  rowBytes: 1024 * 1024,
} as const;
