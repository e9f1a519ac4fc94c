package org.rale.raled.etcd.service;

import io.grpc.stub.ServerCallStreamObserver;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.ByteReader;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.clusterdb.BackupStream;
import org.rale.raled.etcd.proto.SnapshotResponse;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.BackupBegun;
import org.rale.request.Response.Failed;
import org.rale.wire.EntryCodec;

/**
 * Sends a backup as etcd's snapshot. It asks the node for a piece only when the client has read the
 * last one, so it holds one piece at a time. Confined to the connection's event loop.
 */
final class SnapshotStream {
  private record Transfer(BackupBegun backup, BackupStream file) {}

  private final EtcdNode node;
  private final ServerCallStreamObserver<SnapshotResponse> call;

  /** Null while a request is under way, and after the end. */
  private @Nullable Transfer paused;

  private int nextPiece;
  private long sentBytes;
  private boolean cancelled;

  SnapshotStream(EtcdNode node, ServerCallStreamObserver<SnapshotResponse> call) {
    this.node = node;
    this.call = call;
    call.setOnCancelHandler(() -> cancelled = true);
    call.setOnReadyHandler(this::proceed);
  }

  void begin() {
    node.submit(
        new Request.Backup(/* local= */ false),
        response -> {
          if (!(response instanceof BackupBegun backup)) {
            fail((Failed) response);
            return;
          }
          try {
            long salt = ThreadLocalRandom.current().nextLong();
            paused =
                new Transfer(
                    backup,
                    new BackupStream(
                        backup.clusterId(),
                        EntryCodec.readSnapshotMeta(new ByteReader(backup.meta())),
                        backup.term(),
                        salt));
          } catch (MalformedException e) {
            fail(Failed.of(ErrorCode.INTERNAL, "the backup begins with " + e.getMessage()));
          }
          proceed();
        });
  }

  private void proceed() {
    Transfer transfer = paused;
    if (transfer == null || cancelled || !call.isReady()) {
      return;
    }
    paused = null;
    node.submit(
        new Request.BackupPiece(transfer.backup().id(), nextPiece++),
        response -> {
          if (!(response instanceof Response.BackupPart part)) {
            fail((Failed) response);
          } else if (!cancelled) {
            send(transfer, part);
          }
        });
  }

  private void send(Transfer transfer, Response.BackupPart part) {
    Bytes blob = transfer.file().next(part.data(), part.last());
    sentBytes += blob.length();
    // The length is an estimate, and 0 would mean the end.
    long remaining = part.last() ? 0 : Math.max(1, transfer.backup().bytes() - sentBytes);
    call.onNext(
        SnapshotResponse.newBuilder()
            .setHeader(node.header(transfer.backup().index()))
            .setRemainingBytes(remaining)
            .setBlob(KeyValues.string(blob))
            .build());
    if (part.last()) {
      call.onCompleted();
    } else {
      paused = transfer;
      proceed();
    }
  }

  private void fail(Failed failed) {
    if (!cancelled) {
      call.onError(EtcdError.of(failed).asRuntimeException());
    }
  }
}
