package io.leasefs.cli.output;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.common.json.JsonText;
import io.leasefs.common.text.Printable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** Rows that are printed as an aligned table, JSON or names, as the user asked. */
public final class Listing {
  /** Longer listings are printed in blocks, so that memory does not grow with them. */
  private static final int BLOCK_ROWS = 5_000;

  private final Output output;
  private final List<String> headers;
  private final List<String[]> rows = new ArrayList<>();
  private final List<Map<String, Object>> objects = new ArrayList<>();
  private final int[] widths;
  private int size;
  private boolean continued;
  private boolean withHeader = true;

  /** A header that starts with '>' aligns right, one that starts with '+' shows only when wide. */
  Listing(Output output, List<String> headers) {
    this.output = output;
    this.headers = headers;
    this.widths = new int[headers.size()];
  }

  /** Omits the header line, for familiar listings such as {@code ls}. */
  public Listing withoutHeader() {
    withHeader = false;
    return this;
  }

  /** One row: its name, its JSON, its cells. In {@code jsonl} it is printed at once. */
  public void add(String name, Map<String, Object> object, String... cells) {
    if (rows.size() + objects.size() == BLOCK_ROWS) {
      printBlock();
    }
    switch (output.format()) {
      case JSONL -> output.line(JsonText.line(object));
      case JSON -> objects.add(object);
      case NAME -> output.name(name);
      case TABLE, WIDE -> rows.add(Arrays.stream(cells).map(Printable::of).toArray(String[]::new));
    }
    size++;
  }

  public int size() {
    return size;
  }

  /** Prints the buffered rows. */
  public void finish() {
    printBlock();
    if (output.format() == OutputFormat.JSON) {
      output.line(size == 0 ? "[]" : "\n]");
    }
  }

  private void printBlock() {
    switch (output.format()) {
      case JSON -> printObjects();
      case TABLE -> printTable(/* wide= */ false);
      case WIDE -> printTable(/* wide= */ true);
      case JSONL, NAME -> {}
    }
    rows.clear();
    objects.clear();
    continued = true;
  }

  /** Prints elements of the array and leaves it open. */
  private void printObjects() {
    if (!objects.isEmpty()) {
      String array = JsonText.pretty(objects);
      String elements = array.substring(1, array.lastIndexOf('\n'));
      output.bytes(((continued ? "," : "[") + elements).getBytes(UTF_8));
    }
  }

  private void printTable(boolean wide) {
    int columns = headers.size();

    for (int c = 0; c < columns; c++) {
      widths[c] = Math.max(widths[c], withHeader ? title(c).length() : 0);
      for (String[] row : rows) {
        widths[c] = Math.max(widths[c], row[c].length());
      }
    }
    if (withHeader && !continued) {
      String[] titles = new String[columns];
      Arrays.setAll(titles, this::title);
      output.line(format(titles, widths, wide));
    }
    for (String[] row : rows) {
      output.line(format(row, widths, wide));
    }
  }

  private String title(int column) {
    return headers.get(column).replaceAll("^[>+]+", "");
  }

  private String format(String[] cells, int[] widths, boolean wide) {
    StringBuilder line = new StringBuilder();
    for (int c = 0; c < cells.length; c++) {
      String header = headers.get(c);
      if (header.contains("+") && !wide) {
        continue;
      }
      if (line.length() > 0) {
        line.append("  ");
      }
      String pad = " ".repeat(widths[c] - cells[c].length());
      line.append(header.replace("+", "").startsWith(">") ? pad + cells[c] : cells[c] + pad);
    }
    return line.toString().stripTrailing();
  }
}
