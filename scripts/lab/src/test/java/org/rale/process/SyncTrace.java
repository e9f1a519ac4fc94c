package org.rale.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs a command under strace, and finds what a loss of power could undo once it has ended. So it
 * also sees the programs that the command starts, and writes that no test knows of.
 *
 * <p>It assumes no more than fsync(2) promises. A file's contents, mode and owner last once the
 * file is synced, and its name once the directory is.
 */
final class SyncTrace {
  /** The question mark is for those that an architecture lacks. */
  private static final String CALLS =
      "?open,openat,?creat,write,pwrite64,writev,ftruncate,truncate,sendfile,copy_file_range,"
          + "?chmod,fchmod,fchmodat,?chown,fchown,fchownat,?mkdir,mkdirat,?symlink,symlinkat,"
          + "?link,linkat,?rename,?renameat,renameat2,?unlink,unlinkat,?rmdir,chdir,fchdir,"
          + "fsync,fdatasync,sync,syncfs";

  private static final String UNFINISHED = " <unfinished ...>";
  private static final Pattern SUCCESS = Pattern.compile("(\\w+)\\((.*)\\) += \\d+(?:<(.*)>)?");

  /** A descriptor's path, a name, or a name that is relative to a descriptor. */
  private static final Pattern OPERAND =
      Pattern.compile("(\\w+)<([^>]*)>(?:, \"([^\"]+)\")?|\"([^\"]+)\"");

  private enum Kind {
    CONTENTS,
    CREATION,
    DELETION,
    /** No later sync helps: a crash before it would have left the name without the contents. */
    RENAME_BEFORE_SYNC
  }

  private record Change(Kind kind, Path path) {
    boolean isSavedBy(Path synced) {
      return switch (kind) {
        case CONTENTS -> synced.equals(path);
        case CREATION, DELETION -> synced.equals(path.getParent());
        case RENAME_BEFORE_SYNC -> false;
      };
    }
  }

  private final Predicate<Path> matters;
  private final Map<String, Path> workingDirectories = new HashMap<>();
  private final Set<Change> unsynced = new LinkedHashSet<>();
  private final List<String> faults = new ArrayList<>();
  private boolean sawChange;

  private SyncTrace(Predicate<Path> matters) {
    this.matters = matters;
  }

  /** Skips the test if strace is missing or not permitted. */
  static void assumePossible() throws IOException, InterruptedException {
    assumeTrue(
        new ProcessBuilder("sh", "-c", "strace -o /dev/null true").start().waitFor() == 0,
        "needs strace");
  }

  /**
   * Runs a command that must succeed and change something, and returns its faults. A daemon that it
   * starts is traced until it ends.
   *
   * @param options for strace
   */
  static List<String> faultsOf(ProcessBuilder command, Predicate<Path> matters, String... options)
      throws IOException, InterruptedException {
    Path trace = Files.createTempFile("sync", ".trace");
    Path output = Files.createTempFile("sync", ".out");
    try {
      List<String> words = new ArrayList<>(List.of("strace", "-Dfqqy", "-s0", "--seccomp-bpf"));
      words.addAll(List.of("-e", "signal=none", "-e", "trace=" + CALLS, "-o", trace.toString()));
      words.addAll(List.of(options));
      words.addAll(command.command());
      command.command(words).redirectInput(new File("/dev/null"));
      int exitCode =
          command.redirectErrorStream(true).redirectOutput(output.toFile()).start().waitFor();
      assertThat(exitCode).as(Files.readString(output)).isZero();
      return faultsIn(Files.readAllLines(trace, ISO_8859_1), matters);
    } finally {
      Files.delete(trace);
      Files.delete(output);
    }
  }

  private static List<String> faultsIn(List<String> lines, Predicate<Path> matters) {
    SyncTrace trace = new SyncTrace(matters);
    Map<String, String> begun = new HashMap<>();
    for (String line : lines) {
      String thread = line.split(" ", 2)[0];
      String call = line.substring(thread.length()).stripLeading();
      if (call.endsWith(UNFINISHED)) {
        begun.put(thread, call.substring(0, call.length() - UNFINISHED.length()));
        continue;
      }
      Matcher success =
          SUCCESS.matcher(
              call.startsWith("<...")
                  ? begun.remove(thread) + call.substring(call.indexOf('>') + 1)
                  : call);
      if (success.matches()) {
        trace.follow(thread, success.group(1), success.group(2), success.group(3));
      }
    }
    assertThat(trace.sawChange).as("the trace has a change that matters").isTrue();
    trace.unsynced.stream()
        .filter(change -> matters.test(change.path))
        .forEach(change -> trace.faults.add(change.kind + " of " + change.path));
    return trace.faults;
  }

  private void follow(String thread, String call, String arguments, String opened) {
    List<Path> paths = operands(thread, arguments);
    switch (call.replaceFirst("at2?$", "")) {
      case "sync", "syncfs" -> faults.add(call + " waits for the files of other programs");
      case "fsync", "fdatasync" -> unsynced.removeIf(change -> change.isSavedBy(paths.get(0)));
      case "chdir", "fchdir" -> workingDirectories.put(thread, paths.get(0));
      case "open", "cre" -> {
        if (call.equals("creat") || arguments.contains("O_CREAT")) {
          add(Kind.CREATION, Path.of(opened));
        }
        if (call.equals("creat") || arguments.contains("O_TRUNC")) {
          add(Kind.CONTENTS, Path.of(opened));
        }
      }
      case "mkdir", "symlink", "link" -> add(Kind.CREATION, paths.get(paths.size() - 1));
      case "unlink", "rmdir" -> delete(paths.get(0));
      case "rename" -> rename(paths.get(0), paths.get(1));
      case "copy_file_range" -> add(Kind.CONTENTS, paths.get(1));
      default -> add(Kind.CONTENTS, paths.get(0));
    }
  }

  private List<Path> operands(String thread, String arguments) {
    List<Path> paths = new ArrayList<>();
    for (Matcher operand = OPERAND.matcher(arguments); operand.find(); ) {
      Path base = workingDirectories.getOrDefault(thread, Path.of("/unknown"));
      String name = operand.group(4);
      if (name == null) {
        base = Path.of(operand.group(2));
        name = operand.group(3) == null ? "" : operand.group(3);
        if (operand.group(1).equals("AT_FDCWD")) {
          workingDirectories.put(thread, base);
        }
      }
      paths.add(base.resolve(name).normalize());
    }
    return paths;
  }

  private void add(Kind kind, Path path) {
    sawChange |= matters.test(path);
    unsynced.add(new Change(kind, path));
  }

  private void delete(Path path) {
    boolean temporary = unsynced.contains(new Change(Kind.CREATION, path));
    unsynced.removeIf(change -> change.path.startsWith(path) && !change.equals(deletionOf(path)));
    if (!temporary) {
      add(Kind.DELETION, path);
    }
  }

  private static Change deletionOf(Path path) {
    return new Change(Kind.DELETION, path);
  }

  /** A rename is atomic, so it lasts once the new name does. */
  private void rename(Path from, Path to) {
    for (Change change : List.copyOf(unsynced)) {
      if (change.path.startsWith(from) && !change.equals(deletionOf(from))) {
        unsynced.remove(change);
        add(
            change.kind == Kind.CONTENTS ? Kind.RENAME_BEFORE_SYNC : change.kind,
            to.resolve(from.relativize(change.path)));
      }
    }
    add(Kind.CREATION, to);
  }
}
