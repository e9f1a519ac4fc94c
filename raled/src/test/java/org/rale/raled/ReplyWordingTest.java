package org.rale.raled;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.BinaryTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.NewClassTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;

/**
 * Pins the phrases of which text replies are made, because scripts match them. Most errors need a
 * race or a fault, so this test reads the sources; {@code TextTranscriptIT} checks whole replies.
 */
final class ReplyWordingTest {
  private static final Path PINNED = Path.of("src/test/resources/reply-wording.txt");
  private static final Path FOUND = Path.of("target/reply-wording.txt");

  private static final Pattern MAKES_REPLIES =
      Pattern.compile(
          "new (Response\\.)?Failed\\(|Failed\\.of\\(|Failures\\.|RefusedException|new"
              + " RefusalException\\(");
  private static final Pattern NOT_TEXT_REPLIES =
      Pattern.compile(
          "raled/(etcd|http|monitoring|page|postgres)/.*|protocol/(Json(?!Member)|ReplyParser).*|(raft|wire)/.*");

  @Test
  void replyMessagesInTheSourceMatchThePinnedList() throws IOException {
    List<String> pinned = Files.readAllLines(PINNED);
    List<String> found = new ArrayList<>();
    for (String module : List.of("librale", "librale/agent-keys", "librale/common", "raled")) {
      Path root = Path.of("..", module, "src/main/java/org/rale");
      try (Stream<Path> files = Files.walk(root)) {
        for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
          String name = root.relativize(file).toString();
          if (pinned.contains("# " + name)
              || (!NOT_TEXT_REPLIES.matcher(name).matches()
                  && MAKES_REPLIES.matcher(Files.readString(file)).find())) {
            Set<String> phrases = phrases(file);
            if (!phrases.isEmpty()) {
              found.addAll(List.of("", "# " + name));
              found.addAll(phrases);
            }
          }
        }
      }
    }
    Files.write(FOUND, found);
    assertThat(missing(pinned, found))
        .as("released phrases: restore them, or name the file they moved to in " + PINNED)
        .isEmpty();
    assertThat(missing(found, pinned))
        .as("new phrases: copy them from %s to %s", FOUND, PINNED)
        .isEmpty();
  }

  private static List<String> missing(List<String> lines, List<String> from) {
    return lines.stream().filter(line -> line.startsWith("\"") && !from.contains(line)).toList();
  }

  private static Set<String> phrases(Path file) throws IOException {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, UTF_8)) {
      JavacTask task =
          (JavacTask)
              compiler.getTask(
                  null, files, null, List.of("-proc:none"), null, files.getJavaFileObjects(file));
      Set<String> phrases = new LinkedHashSet<>();
      for (CompilationUnitTree unit : task.parse()) {
        new Phrases().scan(unit, phrases);
      }
      return phrases;
    }
  }

  /** Collects strings and concatenations, except in log messages and broken invariants. */
  private static final class Phrases extends TreeScanner<Void, Set<String>> {
    @Override
    public Void scan(Tree tree, Set<String> phrases) {
      if (tree == null || isInternal(tree)) {
        return null;
      }
      String text = template(tree, phrases);
      if (text.contains(" ") && text.chars().anyMatch(Character::isLetter)) {
        phrases.add('"' + text.replace("\r", "\\r").replace("\n", "\\n") + '"');
      }
      return null;
    }

    private String template(Tree tree, Set<String> phrases) {
      if (tree instanceof LiteralTree literal && literal.getValue() instanceof String text) {
        return text;
      } else if (tree instanceof BinaryTree sum && sum.getKind() == Tree.Kind.PLUS) {
        return template(sum.getLeftOperand(), phrases) + template(sum.getRightOperand(), phrases);
      }
      tree.accept(this, phrases);
      return "<*>";
    }

    private static boolean isInternal(Tree tree) {
      return tree.getKind() == Tree.Kind.ANNOTATION
          || (tree instanceof MethodInvocationTree call
              && call.getMethodSelect().toString().matches("(?i)log\\.\\w+|.*\\.note"))
          || (tree instanceof NewClassTree created
              && created.getIdentifier().toString().matches("Illegal\\w+Exception|Thread"));
    }
  }
}
