package org.rale.raled.etcd.service;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.HashMap;
import java.util.Map;
import org.rale.bytes.Bytes;
import org.rale.dstore.Item;
import org.rale.dstore.KeyChange;
import org.rale.dstore.StepResult.KeyItem;
import org.rale.raled.etcd.proto.LeaderRequest;
import org.rale.raled.etcd.proto.LeaderResponse;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * Sends a client the leader of an election, and then each new leader and each new value. Confined
 * to the connection's event loop.
 */
final class ElectionObserver {

  private final EtcdNode node;
  private final ElectionService elections;
  private final ServerCallStreamObserver<LeaderResponse> call;
  private final Bytes prefix;
  private final Map<Bytes, KeyItem> contenders = new HashMap<>();

  /** The revision of the leader's key when the client was last told of it. */
  private long told;

  private long position;
  private boolean asking;
  private boolean ended;

  ElectionObserver(
      EtcdNode node,
      ElectionService elections,
      LeaderRequest request,
      ServerCallStreamObserver<LeaderResponse> call) {
    this.node = node;
    this.elections = elections;
    this.call = call;
    this.prefix = LockContender.under(request.getName());
    call.setOnCancelHandler(() -> ended = true);
    call.setOnReadyHandler(this::await);
  }

  /** Reads the current candidates. */
  void begin() {
    asking = true;
    node.submit(
        ElectionService.contenders(prefix),
        response -> {
          asking = false;
          if (response instanceof Response.NestedTxn read) {
            contenders.clear();
            try {
              ElectionService.items(read).forEach(each -> contenders.put(each.key(), each));
            } catch (StatusRuntimeException e) {
              ended = true;
              call.onError(e);
              return;
            }
            position = read.revision();
            sendLeaderIfChanged(position);
            await();
          } else {
            fail((Failed) response);
          }
        });
  }

  private void await() {
    if (ended || asking || position == 0 || !call.isReady()) {
      return;
    }
    asking = true;
    node.watches.await(
        new Request.Watch(prefix, position),
        response -> {
          asking = false;
          if (response instanceof Response.Events events) {
            events.changes().forEach(this::take);
            position = events.revision();
            await();
          } else if (((Failed) response).code() == ErrorCode.REVISION_TOO_OLD) {
            begin();
          } else {
            fail((Failed) response);
          }
        });
  }

  private void take(KeyChange change) {
    Item item = change.item();
    if (item == null) {
      contenders.remove(change.key());
    } else {
      contenders.put(change.key(), new KeyItem(change.key(), item));
    }
    sendLeaderIfChanged(change.revision());
  }

  private void sendLeaderIfChanged(long revision) {
    ElectionService.oldest(contenders.values())
        .filter(leader -> leader.item().revision() != told)
        .ifPresent(leader -> {
          told = leader.item().revision();
          if (!ended) {
            call.onNext(elections.answer(leader, revision));
          }
        });
  }

  private void fail(Failed failed) {
    if (!ended) {
      ended = true;
      call.onError(EtcdError.of(failed).asRuntimeException());
    }
  }
}
