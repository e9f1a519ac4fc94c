package org.rale.pg.supervisor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.site.SiteDirectory;

/**
 * Brings the marks of a data directory along if it was moved without them. A former primary would
 * otherwise pass for a server that was promoted by hand.
 */
final class MovedDirectory {
  /** The ones that forbid something come first, in case of a crash. */
  private static final List<Sibling> MARKS =
      List.of(Sibling.UNMANAGED, Sibling.COPIED, Sibling.PROMOTED);

  /** With these, the data may be unfit to start, or some of their files lie elsewhere. */
  private static final List<Sibling> UNFINISHED =
      List.of(Sibling.INCOMPLETE, Sibling.STAGING, Sibling.ASIDE);

  private static final Pattern LAST_PLACE = Pattern.compile("\"-D\" \"(/[^\"\\x00]*)\"");

  private MovedDirectory() {}

  /** Must precede the creation of DATA.lock, which shows that an agent has run here. */
  static void adoptMarks(Host host) throws IOException, OperationException {
    DataDirectory data = host.data();
    // Any start by hand replaces this file.
    String options = Disk.read(data.file("postmaster.opts"));
    Matcher place = LAST_PLACE.matcher(options);
    if (data.has(Sibling.LOCK) || !options.contains(Starter.SIGNATURE) || !place.find()) {
      return;
    }
    Path former = Path.of(place.group(1));
    if (!Files.exists(Sibling.LOCK.of(former)) || hasLifeOfItsOwn(former, data)) {
      return;
    }
    for (Sibling work : UNFINISHED) {
      if (Files.exists(work.of(former))) {
        throw new OperationException(
            "%s was moved or copied without %s, which belongs to unfinished work"
                .formatted(data.path(), work.of(former)),
            "move %s.* too or, if this is an intact copy from before that work, remove its postmaster.opts"
                .formatted(former));
      }
    }
    if (Files.exists(Sibling.SITE.of(former))) {
      new SiteDirectory(data.path()).copyFrom(new SiteDirectory(former));
    }
    for (Sibling mark : MARKS) {
      if (Files.exists(mark.of(former))) {
        Disk.replace(data.beside(mark), Files.readAllBytes(mark.of(former)));
      }
    }
    if (Files.notExists(former)) {
      // No other copy may claim these marks.
      Sibling.LOCK.of(former).toFile().delete();
    }
    host.log()
        .warn(
            "the data directory was moved here without the files %s.*: its role is restored, but see \"Move the data directory\" in operate/OPERATIONS.md before you delete them"
                .formatted(former));
  }

  /**
   * Returns whether the marks belong to an original of which this directory is only a stray copy.
   */
  private static boolean hasLifeOfItsOwn(Path former, DataDirectory data) {
    Path control = former.resolve("global/pg_control");
    try {
      return Processes.isPostgres(Disk.readNumber(former.resolve("postmaster.pid")), former)
          || (!Files.notExists(former.resolve("PG_VERSION"))
              && Files.mismatch(control, data.file("global/pg_control")) >= 0);
    } catch (IOException e) {
      return true;
    }
  }
}
