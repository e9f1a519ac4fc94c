package org.rale.raled.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rale.raled.etcd.proto.CompactionRequest;
import org.rale.raled.etcd.proto.DeleteRangeRequest;
import org.rale.raled.etcd.proto.Event;
import org.rale.raled.etcd.proto.KVGrpc;
import org.rale.raled.etcd.proto.WatchCancelRequest;
import org.rale.raled.etcd.proto.WatchCreateRequest;
import org.rale.raled.etcd.proto.WatchCreateRequest.FilterType;
import org.rale.raled.etcd.proto.WatchGrpc;
import org.rale.raled.etcd.proto.WatchProgressRequest;
import org.rale.raled.etcd.proto.WatchRequest;
import org.rale.raled.etcd.proto.WatchResponse;
import org.rale.request.Request;

@Tag("slow")
class WatchServiceTest {
  private static final int PATIENCE_S = 20;

  /** The watch ID of the message that marks the end of the stream. */
  private static final long END = 99;

  @TempDir Path directory;
  private final LinkedBlockingQueue<WatchResponse> messages = new LinkedBlockingQueue<>();
  private LiveNode node;
  private StreamObserver<WatchRequest> stream;

  @BeforeEach
  void start() throws Exception {
    node = new LiveNode(directory);
    stream =
        WatchGrpc.newStub(node.channel)
            .watch(
                new StreamObserver<>() {
                  @Override
                  public void onNext(WatchResponse message) {
                    messages.add(message);
                  }

                  @Override
                  public void onError(Throwable error) {
                    onCompleted();
                  }

                  @Override
                  public void onCompleted() {
                    messages.add(WatchResponse.newBuilder().setWatchId(END).build());
                  }
                });
  }

  @AfterEach
  void stop() throws Exception {
    node.close();
  }

  private WatchResponse next() throws InterruptedException {
    WatchResponse message = messages.poll(PATIENCE_S, TimeUnit.SECONDS);
    assertThat(message).as("a message").isNotNull();
    return message;
  }

  private static WatchCreateRequest.Builder prefix() {
    return WatchCreateRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("k"))
        .setRangeEnd(ByteString.copyFromUtf8("l"));
  }

  private WatchResponse create(WatchCreateRequest.Builder watch) throws InterruptedException {
    stream.onNext(WatchRequest.newBuilder().setCreateRequest(watch).build());
    return next();
  }

  /** Returns the keys and values of the given number of events. */
  private List<String> events(int count) throws InterruptedException {
    List<String> events = new ArrayList<>();
    while (events.size() < count) {
      for (Event event : next().getEventsList()) {
        events.add(
            event.getKv().getKey().toStringUtf8()
                + (event.getType() == Event.EventType.DELETE
                    ? " gone"
                    : "=" + event.getKv().getValue().toStringUtf8()));
      }
    }
    return events;
  }

  @Test
  void watchReportsOnlyChangesAfterItsCreation() throws Exception {
    node.command("PUT k0 old");
    WatchResponse created = create(prefix());
    assertThat(created.getCreated()).isTrue();
    assertThat(created.getWatchId()).isZero();
    node.command("PUT k1 a");
    node.command("PUT other b");
    node.command("DELETE k1");
    assertThat(events(2)).containsExactly("k1=a", "k1 gone");
  }

  @Test
  void watchIncludesTheStartRevisionAndPreviousValue() throws Exception {
    node.command("PUT k a");
    node.command("PUT k b");
    long second =
        Long.parseLong(
            node.command("{\"command\":\"GET\",\"key\":\"k\"}")
                .replaceAll(".*\"revision\":(\\d+),.*", "$1"));
    create(prefix().setStartRevision(second).setPrevKv(true));
    Event event = next().getEvents(0);
    assertThat(event.getKv().getModRevision()).isEqualTo(second);
    assertThat(event.getPrevKv().getValue().toStringUtf8()).isEqualTo("a");
  }

  @Test
  void filteredEventTypesAreOmitted() throws Exception {
    create(prefix().addFilters(FilterType.NOPUT));
    node.command("PUT k a");
    node.command("DELETE k");
    assertThat(events(1)).containsExactly("k gone");
  }

  @Test
  void cancelingOneWatchKeepsOthersOnTheStream() throws Exception {
    create(prefix());
    assertThat(create(prefix()).getWatchId()).isEqualTo(1);
    cancel(0);
    WatchResponse canceled = next();
    assertThat(canceled.getCanceled()).isTrue();
    assertThat(canceled.getWatchId()).isZero();
    node.command("PUT k a");
    assertThat(next().getWatchId()).isEqualTo(1);
  }

  @Test
  void compactedStartRevisionCancelsWatchAndNamesAUsableOne() throws Exception {
    for (int i = 0; i < 5; i++) {
      node.command("PUT k " + i);
    }
    long now = create(prefix()).getHeader().getRevision();
    KVGrpc.newBlockingStub(node.channel)
        .compact(CompactionRequest.newBuilder().setRevision(now).build());
    assertThat(create(prefix().setStartRevision(now - 2)).getCreated()).isTrue();
    WatchResponse canceled = next();
    assertThat(canceled.getCanceled()).isTrue();
    assertThat(canceled.getCompactRevision()).isEqualTo(now);
    create(prefix().setStartRevision(canceled.getCompactRevision()));
    assertThat(events(1)).containsExactly("k=4");
  }

  @Test
  void watchOfQuietKeyResumesAfterOtherKeysOverflowTheHistory() throws Exception {
    node.command("PUT k a");
    long seen = create(prefix()).getHeader().getRevision();
    cancel(0);
    assertThat(next().getCanceled()).isTrue();
    node.command("DELETE k");
    node.command("PUT k b");
    for (int i = 0; i < 19; i++) {
      node.command("PUT k-busy " + "x".repeat(1_000_000));
    }
    create(prefix().clearRangeEnd().setStartRevision(seen + 1));
    assertThat(events(2)).containsExactly("k gone", "k=b");
    create(prefix().setStartRevision(seen + 1));
    assertThat(next().getCompactRevision()).isGreaterThan(seen + 1);
  }

  @Test
  @Timeout(60)
  void progressRequestReturnsTheCurrentRevision() throws Exception {
    create(prefix());
    node.command("PUT other b");
    WatchRequest ask =
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();
    String written = node.command("{\"command\":\"GET\",\"key\":\"other\"}");
    WatchResponse progress;
    do {
      // The watch may be a moment behind the write.
      stream.onNext(ask);
      progress = next();
      assertThat(progress.getWatchId()).isEqualTo(-1);
      assertThat(progress.getEventsList()).isEmpty();
    } while (!written.contains("\"revision\":" + progress.getHeader().getRevision() + ","));
  }

  @Test
  void watchOfEmptyRangeIsRefused() throws Exception {
    WatchResponse refused = create(prefix().setRangeEnd(ByteString.copyFromUtf8("a")));
    assertThat(refused.getCreated() && refused.getCanceled()).isTrue();
    assertThat(refused.getWatchId()).isEqualTo(-1);
    stream.onCompleted();
    assertThat(next().getWatchId()).as("nothing more can come").isEqualTo(END);
  }

  @Test
  void connectionServesUpToAThousandWatches() throws Exception {
    for (int i = 0; i < 1_000; i++) {
      assertThat(create(prefix()).getCanceled()).isFalse();
    }
    assertThat(create(prefix()).getCancelReason()).isEqualTo("etcdserver: too many requests");

    // Together this is more than the memory for unread answers.
    node.command("PUT k " + "v".repeat(100_000));
    Set<Long> told = new HashSet<>();
    while (told.size() < 1_000) {
      WatchResponse message = next();
      assertThat(message.getEventsCount()).isEqualTo(1);
      assertThat(told.add(message.getWatchId())).isTrue();
    }
    stream.onNext(
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build());
    assertThat(next().getWatchId()).isEqualTo(-1);
  }

  @Test
  void aThousandWatchesWaitAtTheNodeInsteadOfPolling() throws Exception {
    BlockingQueue<Integer> timeouts = new LinkedBlockingQueue<>();
    node.divert(Request.Watch.class::isInstance, (request, ms, reply) -> timeouts.add(ms));

    for (int i = 0; i < 1_000; i++) {
      create(prefix());
      assertThat(timeouts.take()).isGreaterThan(1_000);
    }
  }

  private void cancel(long id) {
    stream.onNext(
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
            .build());
  }

  @Test
  void canceledWatchesDoNotCountTowardTheLimit() throws Exception {
    WatchRequest other =
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("other")))
            .build();
    // They keep all slots for a while, so the last watch has to poll.
    for (int id = 0; id < 4_500; id++) {
      stream.onNext(other);
      cancel(id);
    }
    for (int i = 0; i < 2 * 4_500; i++) {
      assertThat(next().getCancelReason()).isEmpty();
    }

    create(prefix());
    node.command("PUT k a");

    assertThat(events(1)).containsExactly("k=a");
  }

  @Test
  void canceledWatchOfFutureRevisionDoesNotBlockLaterWatches() throws Exception {
    node.divert(Request.Watch.class::isInstance, (request, ms, reply) -> {});
    cancel(create(prefix().setStartRevision(1_000_000)).getWatchId());
    assertThat(next().getCanceled()).isTrue();
    node.divertNothing();

    create(prefix());
    node.command("PUT k a");

    assertThat(events(1)).containsExactly("k=a");
  }

  @Test
  void oversizedKeyIsRefusedAndTheStreamStaysOpen() throws Exception {
    assertThat(
            create(prefix().setKey(ByteString.copyFromUtf8("k".repeat(2_000)))).getCancelReason())
        .endsWith("request is too large");
    assertThat(create(prefix()).getCreated()).isTrue();
  }

  @Test
  void eventsOfALargeRevisionAreSplitIfTheWatchAllowsFragments() throws Exception {
    for (int i = 0; i < 5; i++) {
      node.command("PUT k" + i + " " + "v".repeat(1_000_000));
    }
    create(prefix().setPrevKv(true).setFragment(true).addFilters(FilterType.NOPUT));

    KVGrpc.newBlockingStub(node.channel)
        .deleteRange(
            DeleteRangeRequest.newBuilder()
                .setKey(prefix().getKey())
                .setRangeEnd(prefix().getRangeEnd())
                .build());

    assertThat(List.of(next(), next(), next()))
        .extracting(each -> each.getEventsCount() + " " + each.getFragment())
        .containsExactly("2 true", "2 true", "1 false");
  }
}
