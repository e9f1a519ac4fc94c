package org.rale;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies a build of RALE.
 *
 * <p>The commit ends in {@code +changed} if tracked files were modified. It is {@code unknown} if
 * git could not be asked and the sources did not come from {@code git archive}; {@code mvn
 * -Drale.commit=HASH} then supplies it.
 *
 * @param version the release, such as 0.4.0
 * @param commit up to eight digits of the commit's hash, followed by {@code +changed} if tracked
 *     files were modified; or {@code unknown}
 * @param released whether the sources are exactly those that are tagged as this version
 */
public record Build(String version, String commit, boolean released) {
  private static final Pattern COMMIT = Pattern.compile("([0-9a-f]{7,8})[0-9a-f]*(\\+changed|)");

  /**
   * The running build. A daemon must use this at its start, because an upgrade replaces the jar.
   */
  public static final Build CURRENT = read();

  /** Returns the line of --version. Scripts rely on its first four words, and on how it ends. */
  public String versionLine(String program) {
    String mark = released ? "" : " unreleased";
    return program
        + " "
        + version
        + " commit "
        + commit
        + mark
        + " (Java "
        + Runtime.version()
        + ")";
  }

  static Build of(Properties recorded) {
    Matcher commit = COMMIT.matcher(recorded.getProperty("commit"));
    boolean known =
        commit.matches() || commit.reset(recorded.getProperty("archive.commit")).matches();
    return new Build(
        recorded.getProperty("version"),
        known ? commit.group(1) + commit.group(2) : "unknown",
        Boolean.parseBoolean(recorded.getProperty("released")));
  }

  private static Build read() {
    try (InputStream in = Build.class.getResourceAsStream("build.properties")) {
      Properties recorded = new Properties();
      recorded.load(Objects.requireNonNull(in, "build.properties is missing: build with Maven"));
      return of(recorded);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
