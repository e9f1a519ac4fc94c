package org.rale;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every link of the manual leads to a file and a heading, in a checkout and in an installation. */
class ManualLinksTest {
  private static final Path CHECKOUT = Path.of("..").toAbsolutePath().normalize();
  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
  private static final Pattern LINK = Pattern.compile("(?:]\\(|src=\")(?!https?:)([^)\"\\s]+)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");
  private static final Pattern EXPLICIT_ANCHOR = Pattern.compile("<a id=\"([^\"]+)\">");

  @TempDir Path temporary;

  @Test
  void linksWorkInCheckout() throws IOException {
    List<Path> pages = new ArrayList<>();
    for (String directory : List.of("", "docs", "scripts", "librale/src/test")) {
      pages.addAll(pagesIn(CHECKOUT.resolve(directory)));
    }

    assertThat(brokenLinks(pages)).isEmpty();
  }

  @Test
  void linksWorkInInstallation() throws IOException, InterruptedException {
    // scripts/install puts these in place itself.
    copy("conf/monitoring", "share/rale");
    copy("conf/ansible", "share/rale/ansible");
    copy("scripts/postgresql/examples", "lib/rale/postgresql/examples");
    Process process =
        new ProcessBuilder(CHECKOUT + "/scripts/packaging/documents", temporary.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();

    Path manual = temporary.resolve("share/doc/rale");
    assertThat(brokenLinks(pagesIn(manual))).isEmpty();
    // Programs print these paths.
    assertThat(manual.resolve("start/SETUP.md")).exists();
    assertThat(manual.resolve("reference/POSTGRESQL.md")).exists();
  }

  @Test
  void indexListsEveryPage() throws IOException {
    Path index = CHECKOUT.resolve("docs/README.md");

    assertThat(find(LINK, index))
        .containsAll(
            pagesIn(CHECKOUT.resolve("docs")).stream()
                .filter(page -> !page.equals(index))
                .map(page -> page.getFileName().toString())
                .toList());
  }

  @Test
  void missingFilesAndHeadingsAreReported() throws IOException {
    Path page =
        Files.writeString(
            temporary.resolve("A.md"),
            """
            ## The node's `cluster.db`
            [good](#the-nodes-clusterdb), [good](A.md), [bad](B.md), [bad](A.md#comment)
            <a id="former-heading"></a> [good](#former-heading)
            ```sh
            # comment
            ```
            """);

    assertThat(brokenLinks(List.of(page))).containsExactly("A.md: B.md", "A.md: A.md#comment");
  }

  private void copy(String source, String installed) throws IOException {
    Path directory = Files.createDirectories(temporary.resolve(installed));
    try (Stream<Path> files = Files.list(CHECKOUT.resolve(source))) {
      for (Path file : files.toList()) {
        Files.copy(file, directory.resolve(file.getFileName()));
      }
    }
  }

  private static List<Path> pagesIn(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.toString().endsWith(".md")).sorted().toList();
    }
  }

  private static List<String> brokenLinks(List<Path> pages) throws IOException {
    List<String> broken = new ArrayList<>();
    for (Path page : pages) {
      for (String link : find(LINK, page)) {
        String[] parts = link.split("#", 2);
        Path target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
        if (!Files.exists(target) || (parts.length == 2 && !anchors(target).contains(parts[1]))) {
          broken.add(page.getFileName() + ": " + link);
        }
      }
    }
    return broken;
  }

  /** Returns the anchors that GitHub derives from the headings, and those that the page sets. */
  private static List<String> anchors(Path page) throws IOException {
    List<String> anchors = new ArrayList<>(find(EXPLICIT_ANCHOR, page));
    for (String heading : find(HEADING, page)) {
      anchors.add(heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-'));
    }
    return anchors;
  }

  /** Returns the first group of each match outside the page's code blocks. */
  private static List<String> find(Pattern pattern, Path page) throws IOException {
    String prose = CODE_BLOCK.matcher(Files.readString(page)).replaceAll("");
    return pattern.matcher(prose).results().map(match -> match.group(1)).toList();
  }
}
