package io.leasefs.cli.output;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A {@link Listing} of objects of one type, in which each column is defined with its cells. */
public final class Table<T> {
  private final Stream<T> rows;
  private final Function<T, Map<String, Object>> json;
  private final List<String> headers = new ArrayList<>();
  private final List<Function<T, Object>> cells = new ArrayList<>();
  private @Nullable Function<T, Object> name;

  public Table(List<T> rows, Function<T, Map<String, Object>> json) {
    this(rows.stream(), json);
  }

  public Table(Stream<T> rows, Function<T, Map<String, Object>> json) {
    this.rows = rows;
    this.json = json;
  }

  /** Sets what {@code -o name} prints. By default, that is the first column. */
  public Table<T> named(Function<T, Object> rowName) {
    name = rowName;
    return this;
  }

  /** Adds a column. A cell that is an empty {@link Optional} is printed as a dash. */
  public Table<T> column(String header, Function<T, Object> cell) {
    headers.add(header);
    cells.add(cell);
    return this;
  }

  public Table<T> columnIf(boolean shown, String header, Function<T, Object> cell) {
    return shown ? column(header, cell) : this;
  }

  public void print(Output out) {
    Listing listing = new Listing(out, headers);
    rows.forEachOrdered(row ->
        listing.add(
            text(Objects.requireNonNullElse(name, cells.getFirst()).apply(row)),
            json.apply(row),
            cells.stream().map(cell -> text(cell.apply(row))).toArray(String[]::new)));
    listing.finish();
  }

  private static String text(Object cell) {
    return cell instanceof Optional<?> value
        ? value.map(Object::toString).orElse("-")
        : cell.toString();
  }
}
