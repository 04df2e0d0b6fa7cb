package io.leasefs.tools.hdfs;

import com.google.errorprone.annotations.FormatMethod;
import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.stream.Stream;

/**
 * Draws a panel for each load. An image cannot know its page's theme, so the background is
 * transparent and the colors have contrast with both white and black.
 */
final class Plot {
  private static final String GRAY = "#747c87";
  private static final String BLUE = "#2a7de1";
  private static final String ORANGE = "#cc6210";
  private static final String DASHED =
      "stroke='" + GRAY + "' stroke-width='1.5' stroke-dasharray='6 4'";
  private static final int PANEL_WIDTH = 290;
  private static final int LEFT = 56;
  private static final int RIGHT = 276;
  private static final int TOP = 36;
  private static final int BOTTOM = 236;
  private static final int LEGEND = 304;
  private static final int LEGEND_WIDTH = 340;

  private final StringBuilder svg = new StringBuilder();
  private final Topology topology;

  private Plot(Topology topology) {
    this.topology = topology;
  }

  static String svg(Topology topology, List<Point> points) {
    return new Plot(topology).draw(points);
  }

  private String draw(List<Point> points) {
    List<Load> loads = points.stream().map(Point::load).distinct().toList();
    int width = Math.max(LEGEND_WIDTH, loads.size() * PANEL_WIDTH);
    add("<svg xmlns='http://www.w3.org/2000/svg' width='%d' viewBox='0 0 %d 320'", width, width);
    add(
        "  role='img' font-family='sans-serif' font-size='14' text-anchor='middle' fill='%s'>",
        GRAY);
    add("<title>Aggregate throughput against the number of clients</title>");
    for (Load load : loads) {
      add("<g transform='translate(%d)'>", loads.indexOf(load) * PANEL_WIDTH);
      panel(load, points.stream().filter(point -> point.load() == load).toList());
      add("</g>");
    }
    legend((width - LEGEND_WIDTH) / 2, systems(points));
    add("</svg>");
    return svg.toString();
  }

  private void panel(Load load, List<Point> points) {
    double limit = topology.limit(load, topology.servers());
    double top =
        axes(load, Math.max(limit, points.stream().mapToDouble(Point::rate).max().orElseThrow()));
    add(
        "<path d='M%d %dL%.1f %.1fH%d' fill='none' %s/>",
        LEFT, BOTTOM, x(limit / topology.link()), y(limit / top), RIGHT, DASHED);
    for (String system : systems(points).reversed()) {
      StringJoiner line = new StringJoiner(" ");
      for (Point point : points) {
        if (point.system().equals(system)) {
          double x = x(point.clients());
          double y = y(point.rate() / top);
          marker(system, x, y);
          line.add(String.format(Locale.ROOT, "%.1f,%.1f", x, y));
        }
      }
      add(
          "<polyline points='%s' fill='none' stroke='%s' stroke-width='2.5'/>",
          line, color(system));
    }
  }

  /** Returns the rate at the top of the panel. */
  private double axes(Load load, double highest) {
    BigDecimal step = tickStep(highest);
    int ticks = (int) Math.ceil(highest / step.doubleValue());
    for (int i = 0; i <= ticks; i++) {
      double y = y((double) i / ticks);
      add(
          "<path d='M%d %.1fH%d' stroke='%s' opacity='%s'/>",
          LEFT, y, RIGHT, GRAY, i == 0 ? 1 : 0.25);
      add(
          "<text x='%d' y='%.1f' text-anchor='end'>%s</text>",
          LEFT - 6, y + 5, step.multiply(BigDecimal.valueOf(i)).toPlainString());
    }
    for (int clients : topology.clientCounts()) {
      add("<text x='%.1f' y='%d'>%d</text>", x(clients), BOTTOM + 18, clients);
    }
    int middle = (LEFT + RIGHT) / 2;
    add("<text x='%d' y='20' font-size='16' font-weight='bold'>%s</text>", middle, load.title);
    add("<text x='%d' y='%d'>Clients</text>", middle, BOTTOM + 38);
    add("<text transform='translate(18 %d) rotate(-90)'>MiB/s</text>", (TOP + BOTTOM) / 2);
    return ticks * step.doubleValue();
  }

  /** The smallest round step that needs at most seven ticks. */
  private static BigDecimal tickStep(double highest) {
    int exponent = (int) Math.floor(Math.log10(highest / 7));
    return Stream.of(1, 2, 5, 10)
        .map(digits -> BigDecimal.valueOf(digits, -exponent).stripTrailingZeros())
        .filter(step -> 7 * step.doubleValue() >= highest)
        .findFirst()
        .orElseThrow();
  }

  private void legend(int left, List<String> systems) {
    add("<g transform='translate(%d %d)' text-anchor='start'>", left, LEGEND);
    add("<path d='M8 0h26' %s/><text x='40' y='5'>Network limit</text>", DASHED);
    for (String system : systems) {
      int x = 165 + 100 * systems.indexOf(system);
      marker(system, x, 0);
      add(
          "<text x='%d' y='5' fill='%s' font-weight='bold'>%s</text>",
          x + 10, color(system), system);
    }
    add("</g>");
  }

  /** A circle for LeaseFS, and a square for HDFS. */
  private void marker(String system, double x, double y) {
    add(
        "<rect x='%.1f' y='%.1f' width='8' height='8' rx='%d' fill='%s'/>",
        x - 4, y - 4, system.equals(Point.LEASEFS) ? 4 : 0, color(system));
  }

  private static List<String> systems(List<Point> points) {
    return points.stream().map(Point::system).distinct().toList();
  }

  private static String color(String system) {
    return system.equals(Point.LEASEFS) ? BLUE : ORANGE;
  }

  private double x(double clients) {
    return LEFT + (RIGHT - LEFT) * clients / topology.servers();
  }

  private static double y(double share) {
    return BOTTOM - (BOTTOM - TOP) * share;
  }

  @FormatMethod
  private void add(String format, Object... values) {
    svg.append(String.format(Locale.ROOT, format, values)).append('\n');
  }
}
