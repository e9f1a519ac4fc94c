package org.rale.ralectrl.backup;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.ByteReader;
import org.rale.bytes.MalformedException;
import org.rale.client.connection.SingleServerClient;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.dstore.ImageChecksum;
import org.rale.raft.SnapshotMeta;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.BackupBegun;
import org.rale.request.Response.BackupPart;
import org.rale.wire.EntryCodec;

/**
 * Downloads one backup from one server.
 *
 * @param server the server that began the backup
 * @param terminal whether to show the progress
 */
public record Download(
    SingleServerClient server, BackupBegun backup, Output output, boolean terminal) {
  /** Takes the pieces in their order. */
  interface Receiver {
    void accept(BackupPart part) throws Failure, IOException;
  }

  SnapshotMeta meta() throws Failure {
    SnapshotMeta meta;
    try {
      ByteReader in = new ByteReader(backup.meta());
      meta = EntryCodec.readSnapshotMeta(in);
      in.finish();
    } catch (MalformedException e) {
      throw malformedReply(e.getMessage());
    }
    if (meta.index() != backup.index()) {
      throw malformedReply("index " + meta.index() + " in a backup at " + backup.index());
    }
    return meta;
  }

  /** Fetches all pieces, and passes each on once its checksum is verified. */
  void fetch(Receiver receiver) throws Failure, IOException {
    ProgressBar bar = new ProgressBar(output, terminal, backup.bytes());
    ImageChecksum received = new ImageChecksum();
    long bytes = 0;
    int number = 0;
    try {
      BackupPart part;
      do {
        bar.at(bytes);
        part = ask(number++);
        verify(part, received);
        receiver.accept(part);
        bytes += part.data().length();
      } while (!part.last());
    } finally {
      bar.end();
    }
  }

  private BackupPart ask(int number) throws Failure {
    Response response = server.ask(new Request.BackupPiece(backup.id(), number)).response();
    if (response instanceof BackupPart part && part.piece() == number) {
      return part;
    }
    throw malformedReply("expected piece " + number + ", got another");
  }

  private static void verify(BackupPart part, ImageChecksum received) throws Failure {
    received.add(part.data());
    if (received.value() != part.checksum()) {
      throw Failure.of(
          ExitCode.FAILED,
          ErrorCode.INTERNAL,
          "piece " + part.piece() + " of the backup was damaged in transit",
          List.of("Its checksum does not match the server's."),
          "Try again. If the error recurs, check the memory and network of both machines.");
    }
  }

  private static Failure malformedReply(@Nullable String why) {
    return Failure.of(
        ExitCode.FAILED,
        ErrorCode.INTERNAL,
        "could not parse the reply to BACKUP: " + why,
        List.of(),
        "Use ralectrl from the same release as the server.");
  }
}
