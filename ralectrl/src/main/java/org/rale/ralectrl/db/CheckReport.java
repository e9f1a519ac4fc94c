package org.rale.ralectrl.db;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import org.rale.client.output.Output;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.ClusterDbFile;
import org.rale.clusterdb.Survey;
import org.rale.protocol.JsonLine;
import org.rale.raft.Entry;
import org.rale.raft.Member;

/**
 * Formats the summary of a file. If the file is damaged, the figures cover the complete batches
 * before the damage.
 *
 * @param survey the contents of the file, with the log applied to the table
 * @param daemon the process ID of the raled that has the file open, or 0 if the ID is unknown;
 *     empty if no raled has it open
 */
record CheckReport(Path path, ClusterDbFile file, Survey survey, OptionalLong daemon) {

  String text() {
    StringBuilder text = new StringBuilder(1024);
    ClusterDbException damage = survey.damage();
    field(text, "verdict", verdict());
    field(text, "file", path + ", " + Count.of(file.size(), "byte"));
    if (daemon.isPresent()) {
      field(text, "open in", "raled%s: the contents may still change".formatted(process()));
    }
    if (Files.isSymbolicLink(path)) {
      field(text, "link", "this is a symbolic link, which raled refuses to open");
    }
    header(text);
    Survey.Reach reach = survey.reach();
    field(
        text,
        "batches",
        reach.batches()
            + ", "
            + Count.of(reach.bytes(), "byte")
            + (damage == null ? "" : ", before the damage"));
    Survey.Held held = survey.held();
    if (held != null) {
      contents(text, held);
    }
    if (damage == null) {
      field(text, "torn tail", tornTail());
    }
    return text.substring(0, text.length() - 1);
  }

  private String verdict() {
    ClusterDbException damage = survey.damage();
    if (damage != null) {
      return "damaged at byte " + damage.offset();
    }
    // An interrupted write can't be told from later damage to the last batch.
    return survey.reach().cutBytes() > 0 && daemon.isEmpty() ? "sound up to a torn tail" : "sound";
  }

  private void header(StringBuilder text) {
    long cluster = file.identity().clusterId();
    field(text, "format version", "" + file.formatVersion());
    field(text, "cluster id", cluster == 0 ? "none: not in a cluster" : MemberFormat.hex(cluster));
    if (file.isBackup()) {
      field(
          text,
          "backup",
          survey.damage() == null
              ? "yes: raled --restore starts a new cluster from it"
              : "yes, but unusable");
    } else {
      field(text, "node id", "" + file.identity().nodeId());
      field(text, "incarnation", MemberFormat.hex(file.identity().incarnation()));
    }
    field(text, "sealed end", "" + file.sealedEnd());
  }

  private void contents(StringBuilder text, Survey.Held held) {
    long index = held.snapshot().index();
    field(
        text,
        "snapshot",
        "index %d, term %d, %s"
            .formatted(
                index, held.snapshot().term(), table(held.snapshotKeys(), held.snapshotBytes())));
    int vote = held.hardState().votedFor();
    field(
        text,
        "term and vote",
        "term %d, %s"
            .formatted(held.hardState().term(), vote == 0 ? "no vote" : "voted for node " + vote));
    List<Entry> log = held.entries();
    field(
        text,
        "log",
        log.isEmpty()
            ? "no entries"
            : "entries %d to %d, of terms %d to %d"
                .formatted(
                    index + 1, held.lastIndex(), log.getFirst().term(), log.getLast().term()));
    field(
        text,
        "membership",
        held.membership().isEmpty() ? "none" : "as of index " + held.membershipIndex());
    for (Member member : held.membership().members()) {
      field(text, "  member", MemberFormat.text(member));
    }
    field(
        text,
        "committed",
        "up to index %d at least%s"
            .formatted(
                held.committed(),
                held.committed() == held.lastIndex()
                    ? ""
                    : "; the file does not record whether later entries are"));
    if (held.table().appliedIndex() == held.lastIndex()) {
      field(
          text,
          "table",
          table(held.table().size(), held.table().liveBytes()) + ", with the log applied");
    }
  }

  private static String table(int keys, long liveBytes) {
    return Count.of(keys, "key") + ", " + Count.of(liveBytes, "live byte");
  }

  private String tornTail() {
    long bytes = survey.reach().cutBytes();
    if (bytes == 0) {
      return "none";
    }
    return daemon.isPresent()
        ? Count.of(bytes, "byte") + ": raled is writing them"
        : Count.of(bytes, "byte") + ": truncated at the next start";
  }

  private String process() {
    return daemon.orElse(0) == 0 ? "" : ", process " + daemon.getAsLong();
  }

  private static void field(StringBuilder text, String name, String value) {
    text.append("%-15s %s\n".formatted(name, Output.printable(value)));
  }

  String json() {
    JsonLine line = new JsonLine(1024).open('{');
    ClusterDbException damage = survey.damage();
    line.field("status", "ok").field("verdict", damage == null ? "sound" : "damaged");
    line.field("file", path.toString()).field("size", file.size());
    line.field("in_use", daemon.isPresent());
    if (daemon.orElse(0) != 0) {
      line.field("pid", daemon.getAsLong());
    }
    line.field("symbolic_link", Files.isSymbolicLink(path))
        .field("format_version", file.formatVersion())
        .field("backup", file.isBackup())
        .field("cluster_id", MemberFormat.hex(file.identity().clusterId()))
        .field("node_id", file.identity().nodeId())
        .field("incarnation", MemberFormat.hex(file.identity().incarnation()))
        .field("sealed_end", file.sealedEnd())
        .field("batches", survey.reach().batches())
        .field("batch_bytes", survey.reach().bytes());
    Survey.Held held = survey.held();
    if (held != null) {
      contents(line, held);
    }
    if (damage == null) {
      line.field("torn_bytes", survey.reach().cutBytes());
    } else {
      line.name("damage")
          .open('{')
          .field("offset", damage.offset())
          .field("detail", damage.detail())
          .field("hint", damage.hint())
          .close('}');
    }
    return FileFailures.text(line.close('}'));
  }

  private static void contents(JsonLine line, Survey.Held held) {
    long index = held.snapshot().index();
    line.name("snapshot")
        .open('{')
        .field("index", index)
        .field("term", held.snapshot().term())
        .field("keys", held.snapshotKeys())
        .field("live_bytes", held.snapshotBytes())
        .close('}');
    line.field("term", held.hardState().term()).field("voted_for", held.hardState().votedFor());
    List<Entry> log = held.entries();
    line.name("log").open('{').field("entries", log.size());
    if (!log.isEmpty()) {
      line.field("first_index", index + 1)
          .field("last_index", held.lastIndex())
          .field("first_term", log.getFirst().term())
          .field("last_term", log.getLast().term());
    }
    line.close('}');
    line.name("membership").open('{').field("index", held.membershipIndex());
    MemberFormat.json(line, held.membership()).close('}');
    line.field("committed_at_least", held.committed());
    if (held.table().appliedIndex() == held.lastIndex()) {
      line.name("table")
          .open('{')
          .field("index", held.lastIndex())
          .field("keys", held.table().size())
          .field("live_bytes", held.table().liveBytes())
          .close('}');
    }
  }
}
