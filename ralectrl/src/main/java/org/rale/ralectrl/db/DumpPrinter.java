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

/**
 * Prints a line for each record, and one line for all pieces of the table together.
 *
 * <p>It prints records as they are read and keeps none of them. So it needs little memory, but does
 * not notice records that contradict each other. If the output fails, the IOException passes
 * through the reader as an UncheckedIOException.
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
      if (record instanceof FileRecord.Piece piece) {
        piecesAt = pieces == 0 ? piece.offset() : piecesAt;
        pieces++;
        pieceBytes += piece.bytes();
      } else {
        endOfPieces();
        print(record);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void print(FileRecord record) throws IOException {
    if (record instanceof FileRecord.Snapshot snapshot) {
      lastIndex = snapshot.meta().index();
      line(record, "snapshot", snapshot.meta().index(), snapshot.meta().term());
    } else if (record instanceof FileRecord.TermAndVote state) {
      line(record, "vote", 0, state.hardState().term());
    } else if (record instanceof FileRecord.LogEntry entry) {
      line(record, "entry", entry.entry().index(), entry.entry().term());
      lastIndex = entry.entry().index();
    } else if (record instanceof FileRecord.Again) {
      line(record, "again", 0, 0);
    } else {
      throw new IllegalStateException("unexpected " + record.getClass());
    }
  }

  /**
   * @param index the index of the record; 0 if it has none, or for a snapshot at index 0
   */
  private void line(FileRecord record, String kind, long index, long term) throws IOException {
    if (json) {
      JsonLine line = begin(record.offset(), kind).field("batch", record.batch());
      if (index > 0 || record instanceof FileRecord.Snapshot) {
        line.field("index", index);
      }
      if (!(record instanceof FileRecord.Again)) {
        line.field("term", term);
      }
      end(members(line, record));
      return;
    }
    lines.add(
        COLUMNS.formatted(
            record.offset(),
            record.batch(),
            kind,
            index > 0 || record instanceof FileRecord.Snapshot ? index : "-",
            record instanceof FileRecord.Again ? "-" : term,
            describe(record)));
  }

  private String describe(FileRecord record) {
    if (record instanceof FileRecord.Snapshot snapshot) {
      return "members " + MemberFormat.text(snapshot.meta().membership());
    } else if (record instanceof FileRecord.TermAndVote state) {
      HardState hardState = state.hardState();
      return hardState.votedFor() == 0 ? "no vote" : "for node " + hardState.votedFor();
    } else if (record instanceof FileRecord.LogEntry entry) {
      String replaced = replaced(entry.entry());
      return describe(entry.entry().payload())
          + (replaced.isEmpty() ? "" : "; replaces " + replaced);
    }
    return "rereading batch "
        + record.batch()
        + ", which raled may be writing; ignore its records above";
  }

  private String describe(Payload payload) {
    if (payload instanceof Payload.Command command) {
      return commands.text(command.bytes());
    } else if (payload instanceof Payload.Members members) {
      return "members " + MemberFormat.text(members.membership());
    }
    if (payload instanceof Payload.Empty) {
      return "empty";
    }
    throw new IllegalStateException("unexpected " + payload.getClass());
  }

  private JsonLine members(JsonLine line, FileRecord record) {
    if (record instanceof FileRecord.Snapshot snapshot) {
      return MemberFormat.json(line, snapshot.meta().membership());
    } else if (record instanceof FileRecord.TermAndVote state) {
      return line.field("voted_for", state.hardState().votedFor());
    } else if (record instanceof FileRecord.LogEntry entry) {
      Payload payload = entry.entry().payload();
      if (payload instanceof Payload.Command command) {
        commands.json(line, command.bytes());
      } else if (payload instanceof Payload.Members members) {
        MemberFormat.json(line.field("command", "MEMBERS"), members.membership());
      } else if (payload instanceof Payload.Empty) {
        line.field("command", "EMPTY");
      } else {
        throw new IllegalStateException("unexpected " + payload.getClass());
      }
      if (entry.entry().index() <= lastIndex) {
        line.field("replaces_to", lastIndex);
      }
    }
    return line;
  }

  private String replaced(Entry entry) {
    if (entry.index() > lastIndex) {
      return "";
    }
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

  private static JsonLine begin(long offset, String kind) {
    return new JsonLine(256).open('{').field("offset", offset).field("kind", kind);
  }

  private void end(JsonLine line) throws IOException {
    lines.add(FileFailures.text(line.close('}')));
  }
}
