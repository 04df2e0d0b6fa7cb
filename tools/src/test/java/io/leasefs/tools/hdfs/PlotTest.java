package io.leasefs.tools.hdfs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.StringReader;
import java.util.List;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;
import org.xml.sax.InputSource;

class PlotTest {
  private static final Topology PAPER = new Topology(16, 100, 1000);

  @Test
  void limitsAreThoseOfThePaper() {
    assertThat(megabytes(Load.READS, 1)).isCloseTo(12.5, within(0.01));
    assertThat(megabytes(Load.READS, 16)).isCloseTo(125, within(0.01));
    assertThat(megabytes(Load.WRITES, 16)).isCloseTo(67, within(0.5));
    assertThat(megabytes(Load.APPENDS, 16)).isCloseTo(12.5, within(0.01));
  }

  @Test
  void pointsLieOnTheScaleOfTheirPanel() throws XPathExpressionException {
    String svg =
        Plot.svg(
            PAPER,
            List.of(
                new Point(Load.READS, Point.LEASEFS, 8, 60, 0),
                new Point(Load.READS, Point.LEASEFS, 16, 120, 0),
                new Point(Load.APPENDS, Point.LEASEFS, 8, 6, 0)));
    assertThat(curve(svg, 1)).isEqualTo("166.0,136.0 276.0,36.0");
    assertThat(curve(svg, 2)).isEqualTo("166.0,136.0");
  }

  /** The paper counts a link as 12.5 MB/s. */
  private static double megabytes(Load load, int clients) {
    return PAPER.limit(load, clients) / PAPER.link() * 12.5;
  }

  private static String curve(String svg, int number) throws XPathExpressionException {
    return XPathFactory.newInstance()
        .newXPath()
        .evaluate("(//@points)[" + number + "]", new InputSource(new StringReader(svg)));
  }
}
