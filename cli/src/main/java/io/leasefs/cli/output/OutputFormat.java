package io.leasefs.cli.output;

/** How results are printed. */
public enum OutputFormat {
  TABLE,
  /** The table with more columns. */
  WIDE,
  /** One JSON value for a result, or one line per event for a stream. */
  JSON,
  /** One line of JSON per row or event. */
  JSONL,
  /** Only names, one per line, for scripts. */
  NAME
}
