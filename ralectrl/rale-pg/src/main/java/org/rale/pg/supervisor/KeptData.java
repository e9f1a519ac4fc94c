package org.rale.pg.supervisor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Host;

/** Reminds the administrator of the data directories that a clone or an upgrade has kept. */
final class KeptData {
  private static final int MAX_WARNINGS = 3;

  private final Host host;
  private List<Problem> warnings = List.of();

  KeptData(Host host) {
    this.host = host;
  }

  /** Returns what the last {@link #look} has found. */
  List<Problem> warnings() {
    return warnings;
  }

  void look() {
    try {
      List<Problem> found = new ArrayList<>();
      for (Path kept : host.data().kept().stream().limit(MAX_WARNINGS).toList()) {
        found.add(describe(kept));
      }
      warnings = found;
    } catch (IOException e) {
      // The earlier warnings stay.
    }
  }

  private Problem describe(Path kept) throws IOException {
    DataDirectory directory = host.directory(kept);
    boolean links = Files.isReadable(kept) && !directory.layout().links().isEmpty();
    return Problem.of(
        ProblemCode.DIVERGED_DATA_KEPT,
        kept + " contains " + contents(directory),
        "remove it when you have recovered them or no longer need them"
            + (links
                ? ", together with the files that only its pg_tblspc and pg_wal link to"
                : ""));
  }

  /** Only what the last upgrade has replaced is known to have no commits of its own. */
  private String contents(DataDirectory kept) throws IOException {
    long version = Text.number(kept.version());
    if (kept.resetTrace().isRecorded()) {
      return "the data whose WAL was reset, and may have commits that the primary lacks";
    } else if (version <= 0 || version == host.version()) {
      return Files.exists(kept.file(DataDirectory.PRECAUTION_MARK))
          ? "former data that are kept as a precaution: they have no commit beyond the point where"
              + " the histories part, but earlier ones may differ from the primary's"
          : "commits that the primary lacks";
    } else if (version > host.version()) {
      return "the data of PostgreSQL "
          + version
          + ", with the commits since the upgrade, which the primary lacks";
    }
    boolean latest = host.data().kept().stream().allMatch(each -> each.compareTo(kept.path()) <= 0);
    long upgradedAt = host.data().beside(Sibling.PROGRAMS).toFile().lastModified();
    return latest && kept.path().toFile().lastModified() >= upgradedAt
        ? "the data from before the upgrade"
        : "data of PostgreSQL " + version + ", and may have commits that the primary lacks";
  }
}
