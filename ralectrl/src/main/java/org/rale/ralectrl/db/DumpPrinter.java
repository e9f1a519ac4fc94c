package org.rale.ralectrl.db;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.rale.client.output.BufferedLines;
import org.rale.clusterdb.FileRecord;
import org.rale.clusterdb.Survey;
import org.rale.protocol.JsonLine;
import org.rale.raft.Entry;
import org.rale.raft.HardState;
import org.rale.raft.Payload;
import org.rale.raft.SnapshotMeta;

/**
 * Prints a line for each record, and one line for all pieces of the table together.
 *
 * <p>Records are printed as they are read, and none is kept. That needs little memory, but does not
 * reveal records that contradict each other. If the output fails, the IOException passes through
 * the reader as an UncheckedIOException.
 */
final class DumpPrinter implements Consumer<FileRecord> {
  private static final String COLUMNS = "%12s %8s  %-8s %10s %8s  %s";

  private final BufferedLines lines;
  private final boolean json;
  private final CommandFormat commands;

  /**
   * The index of the last entry or snapshot. If another entry with this or a lower index follows,
   * it replaces all entries from its index on.
   */
  private long lastIndex;

  /** The batch of the last record. It may turn out to be incomplete. */
  private long lastBatch;

  private long piecesAt;
  private long pieces;
  private long pieceBytes;

  DumpPrinter(BufferedLines lines, boolean json, boolean values) throws IOException {
    this.lines = lines;
    this.json = json;
    this.commands = new CommandFormat(values);
    if (!json) {
      lines.add(COLUMNS.formatted("OFFSET", "BATCH", "KIND", "INDEX", "TERM", "WHAT"));
    }
  }

  @Override
  public void accept(FileRecord record) {
    lastBatch = record.batch();
    try {
      switch (record) {
        case FileRecord.Piece piece -> {
          piecesAt = pieces == 0 ? piece.offset() : piecesAt;
          pieces++;
          pieceBytes += piece.bytes();
        }
        case FileRecord.Snapshot snapshot -> snapshot(record, snapshot.meta());
        case FileRecord.TermAndVote state -> vote(record, state.hardState());
        case FileRecord.LogEntry entry -> entry(record, entry.entry());
        case FileRecord.Again _ -> again(record);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void snapshot(FileRecord record, SnapshotMeta meta) throws IOException {
    lastIndex = meta.index();
    if (json) {
      JsonLine line = begin(record, "snapshot").field("index", meta.index());
      end(MemberFormat.json(line.field("term", meta.term()), meta.membership()));
    } else {
      String members = "members " + MemberFormat.text(meta.membership());
      row(record, "snapshot", meta.index(), meta.term(), members);
    }
  }

  private void vote(FileRecord record, HardState state) throws IOException {
    if (json) {
      end(begin(record, "vote").field("term", state.term()).field("voted_for", state.votedFor()));
    } else {
      String vote = state.votedFor() == 0 ? "no vote" : "for node " + state.votedFor();
      row(record, "vote", "-", state.term(), vote);
    }
  }

  private void entry(FileRecord record, Entry entry) throws IOException {
    boolean replaces = entry.index() <= lastIndex;
    if (json) {
      JsonLine line = begin(record, "entry").field("index", entry.index());
      describe(line.field("term", entry.term()), entry.payload());
      end(replaces ? line.field("replaces_to", lastIndex) : line);
    } else {
      String what = describe(entry.payload()) + (replaces ? "; replaces " + replaced(entry) : "");
      row(record, "entry", entry.index(), entry.term(), what);
    }
    lastIndex = entry.index();
  }

  private void again(FileRecord record) throws IOException {
    if (json) {
      end(begin(record, "again"));
    } else {
      String what = "rereading batch " + record.batch() + ", which raled may be writing";
      row(record, "again", "-", "-", what + "; ignore its records above");
    }
  }

  /** Prints the row of a record, after that of any pieces before it. */
  private void row(FileRecord record, String kind, Object index, Object term, String what)
      throws IOException {
    endOfPieces();
    lines.add(COLUMNS.formatted(record.offset(), record.batch(), kind, index, term, what));
  }

  private String describe(Payload payload) {
    return switch (payload) {
      case Payload.Command command -> commands.text(command.bytes());
      case Payload.Members members -> "members " + MemberFormat.text(members.membership());
      case Payload.Empty _ -> "empty";
    };
  }

  private void describe(JsonLine line, Payload payload) {
    switch (payload) {
      case Payload.Command command -> commands.json(line, command.bytes());
      case Payload.Members members ->
          MemberFormat.json(line.field("command", "MEMBERS"), members.membership());
      case Payload.Empty _ -> line.field("command", "EMPTY");
    }
  }

  private String replaced(Entry entry) {
    return entry.index() == lastIndex
        ? "entry " + lastIndex
        : "entries " + entry.index() + " to " + lastIndex;
  }

  private void endOfPieces() throws IOException {
    if (pieces == 0) {
      return;
    }
    if (json) {
      end(
          begin(piecesAt, "table")
              .field("batch", 1)
              .field("pieces", pieces)
              .field("bytes", pieceBytes));
    } else {
      String what = Count.of(pieces, "piece") + ", " + Count.of(pieceBytes, "byte");
      lines.add(COLUMNS.formatted(piecesAt, 1, "table", "-", "-", what));
    }
    pieces = 0;
  }

  /** Prints the last line, after the whole file was read. */
  void end(Survey.Reach reach, OptionalLong daemon) throws IOException {
    endOfPieces();
    if (json) {
      end(begin(reach.end(), "end").field("torn_bytes", reach.cutBytes()));
    } else {
      lines.add(
          "The last complete batch, %d, ends at byte %d.%s"
              .formatted(reach.batches(), reach.end(), tornTail(reach, daemon.isPresent())));
    }
    lines.flush();
  }

  /** Prints the pending lines when the file is damaged. */
  void stop() throws IOException {
    endOfPieces();
    lines.flush();
  }

  private String tornTail(Survey.Reach reach, boolean inUse) {
    if (reach.cutBytes() == 0) {
      return "";
    }
    return " It is followed by %s of a torn tail%s.%s"
        .formatted(
            reach.cutBytes() == 1 ? "1 byte" : reach.cutBytes() + " bytes",
            inUse ? ", or of a write in progress" : ", which the next start truncates",
            lastBatch > reach.batches()
                ? " The records of batch " + lastBatch + " are ignored."
                : "");
  }

  /** Begins the line of a record, after printing that of any pieces before it. */
  private JsonLine begin(FileRecord record, String kind) throws IOException {
    endOfPieces();
    return begin(record.offset(), kind).field("batch", record.batch());
  }

  private static JsonLine begin(long offset, String kind) {
    return new JsonLine(256).open('{').field("offset", offset).field("kind", kind);
  }

  private void end(JsonLine line) throws IOException {
    lines.add(FileFailures.text(line.close('}')));
  }
}
