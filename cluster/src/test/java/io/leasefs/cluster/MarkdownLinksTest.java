package io.leasefs.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.commonmark.node.AbstractVisitor;
import org.commonmark.node.Heading;
import org.commonmark.node.Image;
import org.commonmark.node.Link;
import org.commonmark.parser.Parser;
import org.commonmark.renderer.text.TextContentRenderer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the relative links, images and anchors of all Markdown files, and the pages that messages,
 * alerts, scripts and comments name. URLs are not fetched.
 */
class MarkdownLinksTest {
  private static final Set<String> SKIPPED = Set.of(".git", "target", "node_modules");
  private static final Pattern TEXT_FILE =
      Pattern.compile("[^.]+|.*\\.(java|js|html|proto|py|sh|ya?ml|json|conf|txt|tpl|service|xml)");

  /** A page's path from the root, with an anchor, or after a heading in quotes. */
  private static final Pattern MENTION =
      Pattern.compile(
          "(?:\"(?<heading>[A-Z][\\w ]+)\\\\?\" in )?"
              + "(?<![\\w/])(?:\\.\\./)*(?<link>docs/[\\w/-]+\\.md(?:#[\\w-]+)?)");

  private final Map<Path, Page> pages = new TreeMap<>();
  private final List<Path> otherFiles = new ArrayList<>();

  @Test
  void allLinksResolve() throws IOException {
    Path root = Path.of("..").toRealPath();
    assertThat(brokenLinks(root)).isEmpty();
    assertThat(pages)
        .containsKeys(root.resolve("README.md"), root.resolve("docs/internals/protocol.md"));
  }

  @Test
  void missingFilesAndAnchorsAreReported(@TempDir Path root) throws IOException {
    Files.writeString(root.resolve("b.md"), "# 3. The master's `log`\n# Twice\n# Twice\n");
    Files.writeString(
        root.resolve("a.md"),
        """
        # Top
        [ok](#top) [ok](b.md#3-the-masters-log) [ok](b.md#twice-1) [ok](https://example.org/x)
        [bad](c.md) [bad](b.md#top) ![bad](c.png) [bad](#comment) `[code](d.md)`
        ```
        # comment
        ```
        """);
    assertThat(brokenLinks(root))
        .containsExactly("a.md: c.md", "a.md: b.md#top", "a.md: c.png", "a.md: #comment");
  }

  @Test
  void allPagesThatOtherFilesNameExist() throws IOException {
    Path root = Path.of("..").toRealPath();
    assertThat(brokenMentions(root)).isEmpty();
    assertThat(otherFiles).contains(root.resolve("conf/monitoring/alerts.yml"));
  }

  @Test
  void missingPagesAndHeadingsInOtherFilesAreReported(@TempDir Path root) throws IOException {
    Files.writeString(Files.createDirectory(root.resolve("docs")).resolve("a.md"), "# One step\n");
    Files.writeString(
        root.resolve("alerts.yml"),
        """
        ok: DOCS/a.md, DOCS/a.md#one-step, "One step" in DOCS/a.md, /DOCS/of-a-user.md
        bad: DOCS/b.md, DOCS/a.md#two, \\"Two steps\\" in DOCS/a.md
        """
            .replace("DOCS", "docs"));
    assertThat(brokenMentions(root))
        .map(line -> line.replace("alerts.yml: docs/", ""))
        .containsExactly("b.md", "a.md#two", "a.md#two-steps");
  }

  private List<String> brokenMentions(Path root) throws IOException {
    readPages(root);
    List<String> broken = new ArrayList<>();
    for (Path file : otherFiles) {
      String text = Files.readString(file, ISO_8859_1);
      for (Matcher mention = MENTION.matcher(text.contains(".md") ? text : ""); mention.find(); ) {
        String heading = mention.group("heading");
        String link = mention.group("link") + (heading == null ? "" : "#" + anchorOf(heading));
        if (!resolves(root.resolve("README.md"), URI.create(link))) {
          broken.add(root.relativize(file) + ": " + link);
        }
      }
    }
    return broken;
  }

  private static String anchorOf(String heading) {
    return heading.toLowerCase(Locale.ROOT).replaceAll("[^\\p{L}\\p{N} _-]", "").replace(' ', '-');
  }

  private List<String> brokenLinks(Path root) throws IOException {
    readPages(root);
    List<String> broken = new ArrayList<>();
    pages.forEach((file, page) -> {
      for (String link : page.links) {
        if (!resolves(file, URI.create(link))) {
          broken.add(root.relativize(file) + ": " + link);
        }
      }
    });
    return broken;
  }

  private boolean resolves(Path from, URI link) {
    if (link.isAbsolute()) {
      return true;
    }
    Path target = link.getPath().isEmpty() ? from : from.resolveSibling(link.getPath()).normalize();
    Page page = pages.get(target);
    return (page == null || link.getFragment() == null)
        ? Files.exists(target)
        : page.anchors.contains(link.getFragment());
  }

  private void readPages(Path directory) throws IOException {
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      for (Path entry : entries) {
        String name = entry.getFileName().toString();
        if (Files.isDirectory(entry) && !SKIPPED.contains(name)) {
          readPages(entry);
        } else if (name.endsWith(".md")) {
          Page page = new Page();
          Parser.builder().build().parse(Files.readString(entry)).accept(page);
          pages.put(entry, page);
        } else if (Files.isRegularFile(entry) && TEXT_FILE.matcher(name).matches()) {
          otherFiles.add(entry);
        }
      }
    }
  }

  /** Collects a page's links, and its anchors as GitHub derives them from headings. */
  private static final class Page extends AbstractVisitor {
    final List<String> links = new ArrayList<>();
    final Set<String> anchors = new HashSet<>();

    @Override
    public void visit(Link link) {
      links.add(link.getDestination());
      visitChildren(link);
    }

    @Override
    public void visit(Image image) {
      links.add(image.getDestination());
    }

    @Override
    public void visit(Heading heading) {
      String text = TextContentRenderer.builder().build().render(heading);
      String base = anchorOf(text);
      String anchor = base;
      for (int i = 1; !anchors.add(anchor); i++) {
        anchor = base + "-" + i;
      }
      visitChildren(heading);
    }
  }
}
