package org.rale;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

final class RequestMeterTest {
  private static final Request PUT =
      new Request.Change(new StoreCommand.Put(Origin.NONE, Bytes.utf8("k"), Bytes.EMPTY));

  private final RequestMeter meter = new RequestMeter();

  /** The records of a sealed type. */
  private static Stream<Class<?>> kinds(Class<?> type) {
    return type.isSealed()
        ? Arrays.stream(type.getPermittedSubclasses()).flatMap(RequestMeterTest::kinds)
        : Stream.of(type);
  }

  @Test
  void everyRequestTypeHasACounter() {
    Set<Class<?>> kinds = new HashSet<>();
    kinds(Request.class).filter(kind -> kind != Request.Change.class).forEach(kinds::add);
    kinds(StoreCommand.class).forEach(kinds::add);
    assertThat(meter.kinds()).isEqualTo(kinds);
  }

  @Test
  void meterCountsPendingCommittedAndFailedWritesAndErrorsByCode() {
    List<Response> passedOn = new ArrayList<>();
    Consumer<Response> first = meter.begin(PUT, passedOn::add);
    Consumer<Response> second = meter.begin(PUT, passedOn::add);
    Consumer<Response> third = meter.begin(PUT, passedOn::add);
    Consumer<Response> ping = meter.begin(new Request.Ping(), passedOn::add);
    assertThat(meter.read().pendingChanges()).isEqualTo(3);

    ping.accept(new Response.Pong());
    first.accept(new Response.Stored(7, 7, 1));
    second.accept(Failed.of(ErrorCode.NO_LEADER, "nobody leads"));
    third.accept(Failed.of(ErrorCode.STORE_FULL, "full"));

    assertThat(passedOn).hasSize(4);
    NodeMetrics.Requests read = meter.read();
    assertThat(read.pendingChanges()).isZero();
    assertThat(read.failedChanges()).isEqualTo(1);
    assertThat(sum(read.commits().counts())).isEqualTo(1);
    assertThat(read.byCommand()).containsEntry("PUT", 3L).containsEntry("PING", 1L);
    assertThat(read.errors())
        .containsEntry(ErrorCode.NO_LEADER, 1L)
        .containsEntry(ErrorCode.STORE_FULL, 1L)
        .containsEntry(ErrorCode.TIMEOUT, 0L);
  }

  private static long sum(List<Long> counts) {
    return counts.stream().mapToLong(Long::longValue).sum();
  }
}
