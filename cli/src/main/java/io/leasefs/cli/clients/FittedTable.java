package io.leasefs.cli.clients;

import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Output;
import io.leasefs.cli.output.Table;
import io.leasefs.common.text.Printable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** A table of {@code top} that gives up columns, and then the middles of names, to fit a width. */
final class FittedTable {
  private static final int GAP = 2;
  private static final String OMISSION = "..";

  /** A name is shortened below this only if no column can be left out. */
  private static final int READABLE_CHARS = 20;

  private static final int MIN_NAME_CHARS = 10;

  private static final class Column {
    final String header;
    final int index;
    final boolean isName;
    int width;

    Column(String header, int index, boolean isName) {
      this.header = header;
      this.index = index;
      this.isName = isName;
      this.width = header.replace(">", "").length();
    }
  }

  private final List<Column> columns = new ArrayList<>();
  private final List<List<String>> rows = new ArrayList<>();

  /**
   * @param headers as for a {@link Listing}
   * @param names the headers of the columns that may be shortened
   */
  FittedTable(List<String> headers, List<String> names) {
    for (String header : headers) {
      columns.add(new Column(header, columns.size(), names.contains(header)));
    }
  }

  void add(List<String> cells) {
    rows.add(cells);
    for (Column column : columns) {
      column.width = Math.max(column.width, Printable.of(cells.get(column.index)).length());
    }
  }

  boolean fits(int width) {
    return width(Integer.MAX_VALUE) <= width;
  }

  /** Leaves out these columns, in this order, as far as that is needed. */
  void fit(int width, List<String> expendable) {
    for (String header : expendable) {
      if (width(READABLE_CHARS) > width) {
        columns.removeIf(column -> column.header.equals(header));
      }
    }
    for (int excess = width(Integer.MAX_VALUE) - width; excess > 0; excess--) {
      columns.stream()
          .filter(column -> column.isName)
          .filter(column -> column.width > Math.max(MIN_NAME_CHARS, column.header.length()))
          .max(Comparator.comparingInt(column -> column.width))
          .ifPresent(widest -> widest.width--);
    }
  }

  private int width(int maxNameChars) {
    return columns.stream()
            .filter(column -> !column.header.startsWith("+"))
            .mapToInt(one -> GAP + (one.isName ? Math.min(one.width, maxNameChars) : one.width))
            .sum()
        - GAP;
  }

  void print(Output out) {
    Table<List<String>> table = new Table<>(rows, _ -> Map.of()).named(List::getFirst);
    for (Column column : columns) {
      table.column(column.header, row -> shortened(row.get(column.index), column.width));
    }
    table.print(out);
  }

  /** Keeps more of the end, which tells paths apart. The listing escapes the result. */
  private static String shortened(String text, int width) {
    String result = text;
    int[] letters = text.codePoints().toArray();
    for (int kept = Math.min(letters.length, width - OMISSION.length());
        kept > 0 && Printable.of(result).length() > width;
        kept--) {
      int head = kept / 3;
      int tail = kept - head;
      result =
          new String(letters, 0, head)
              + OMISSION
              + new String(letters, letters.length - tail, tail);
    }
    return result;
  }
}
