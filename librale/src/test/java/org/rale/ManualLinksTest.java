package org.rale;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every link of the manual leads to a file and a heading, in a checkout and in an installation. So
 * does every citation in a program, script, alert or configuration file. A citation is the page's
 * path from the top of the manual, such as {@code "Add a node" in operate/OPERATIONS.md}.
 */
class ManualLinksTest {
  private static final Path CHECKOUT = Path.of("..").toAbsolutePath().normalize();
  private static final Path MANUAL = CHECKOUT.resolve("docs");
  private static final Path OLD_TEMPLATE =
      CHECKOUT.resolve("ralectrl/src/test/resources/template-0.8.conf");
  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
  private static final Pattern LINK = Pattern.compile("(?:]\\(|src=\")(?!https?:)([^)\"\\s]+)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");
  private static final Pattern EXPLICIT_ANCHOR = Pattern.compile("<a id=\"([^\"]+)\">");

  /** The heading follows the page only in a package trial's call of {@code follow}. */
  private static final Pattern CITATION =
      Pattern.compile(
          "(?:\"([^\"]+)\" in )?(?<!\\w)(?:docs/)?((?:[a-z]+/)?(?!README|OVERVIEW)[A-Z_]{3,}\\.md)"
              + "(?: (['\"])([A-Z].*?)\\3)?");

  private static final Pattern JAVA_COMMENT = Pattern.compile("(?m)^ *(/\\*|\\*|//).*");

  /** What joins two parts of a string, or two lines of a command. */
  private static final Pattern CONTINUATION = Pattern.compile("\"\\s*\\+ \"|\\\\\n *");

  private static final Pattern LINE_BREAK = Pattern.compile("\n *(?:(?:\\*|//|#) )?");

  @TempDir Path temporary;

  @Test
  void linksWorkInCheckout() throws IOException {
    assertThat(brokenLinks(pagesIn(CHECKOUT))).isEmpty();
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
    assertThat(brokenCitations(sources(), manual)).isEmpty();
  }

  @Test
  void citationsWorkInCheckout() throws IOException {
    assertThat(brokenCitations(sources(), MANUAL)).isEmpty();
  }

  /** An installed manual has no directory docs. */
  @Test
  void citationsForUsersStartAtTopOfManual() throws IOException {
    for (Path file : sources()) {
      if (file.startsWith(CHECKOUT.resolve("conf")) || file.toString().contains("/src/main/")) {
        String text = JAVA_COMMENT.matcher(textOf(file)).replaceAll("");
        assertThat(CITATION.matcher(text).results().map(MatchResult::group))
            .as("%s", file)
            .noneMatch(citation -> citation.contains("docs/"));
      }
    }
  }

  @Test
  void pagesStayUnder5000Words() throws IOException {
    for (Path page : pagesIn(MANUAL)) {
      assertThat(Files.readString(page).split("\\s+").length).as("%s", page).isLessThan(5000);
    }
  }

  @Test
  void indexListsEveryPage() throws IOException {
    Path index = MANUAL.resolve("README.md");

    assertThat(find(LINK, index))
        .containsAll(
            pagesIn(MANUAL).stream()
                .filter(page -> !page.equals(index))
                .map(page -> MANUAL.relativize(page).toString())
                .toList());
  }

  @Test
  void indexNamesThePagesThatAnOldConfigurationFileCites() throws IOException {
    assertThat(Files.readString(MANUAL.resolve("README.md")))
        .contains(
            CITATION
                .matcher(textOf(OLD_TEMPLATE))
                .results()
                .map(citation -> "[" + citation.group(2) + "]")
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

  @Test
  void wrongCitationsAreReported() throws IOException {
    Files.createDirectory(temporary.resolve("repair"));
    Files.writeString(temporary.resolve("repair/PAGE.md"), "## A `lost` node\n");
    Path source =
        Files.writeString(
            temporary.resolve("source"),
            """
            hint("see \\"A lost node\\" in repair/PAGE.md, and PAGE.md");
            hint("see \\"A lost"
                + " disk\\" in repair/PAGE.md");
            # See "A lost
            # key" in docs/repair/PAGE.md.
            follow docs/repair/PAGE.md 'A lost site'
            """);

    assertThat(brokenCitations(List.of(source), temporary))
        .containsExactly(
            "source: PAGE.md",
            "source: \"A lost disk\" in repair/PAGE.md",
            "source: \"A lost key\" in docs/repair/PAGE.md",
            "source: docs/repair/PAGE.md 'A lost site'");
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
    return filesIn(directory).stream().filter(file -> file.toString().endsWith(".md")).toList();
  }

  /** Returns the files that cite today's pages. This class has wrong citations on purpose. */
  private static List<Path> sources() throws IOException {
    List<Path> sources = new ArrayList<>();
    for (Path file : filesIn(CHECKOUT)) {
      if (!file.toString().endsWith(".md")
          && !file.endsWith("ManualLinksTest.java")
          && !file.equals(OLD_TEMPLATE)
          && textOf(file).contains(".md")) {
        sources.add(file);
      }
    }
    return sources;
  }

  private static List<Path> filesIn(Path directory) throws IOException {
    List<Path> found = new ArrayList<>();
    try (Stream<Path> entries = Files.list(directory)) {
      for (Path entry : entries.sorted().toList()) {
        if (Files.isRegularFile(entry, NOFOLLOW_LINKS)) {
          found.add(entry);
        } else if (Files.isDirectory(entry, NOFOLLOW_LINKS)
            && !entry.endsWith("target")
            && !entry.endsWith(".git")) {
          found.addAll(filesIn(entry));
        }
      }
    }
    return found;
  }

  private static String textOf(Path file) throws IOException {
    return Files.readString(file, ISO_8859_1);
  }

  private static List<String> brokenCitations(List<Path> sources, Path manual) throws IOException {
    List<String> broken = new ArrayList<>();
    for (Path source : sources) {
      String joined = CONTINUATION.matcher(textOf(source)).replaceAll("").replace("\\\"", "\"");
      Matcher citation = CITATION.matcher(LINE_BREAK.matcher(joined).replaceAll(" "));
      while (citation.find()) {
        Path page = manual.resolve(citation.group(2));
        String heading = citation.group(1) != null ? citation.group(1) : citation.group(4);
        if (!Files.exists(page) || (heading != null && !headings(page).contains(heading))) {
          broken.add(source.getFileName() + ": " + citation.group());
        }
      }
    }
    return broken;
  }

  private static List<String> headings(Path page) throws IOException {
    return find(HEADING, page).stream().map(heading -> heading.replace("`", "")).toList();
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
