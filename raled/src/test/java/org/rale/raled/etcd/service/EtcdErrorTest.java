package org.rale.raled.etcd.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;

class EtcdErrorTest {
  @ParameterizedTest
  @CsvSource({
    "KEY_TOO_LONG, 3, etcdserver: request is too large",
    "VALUE_TOO_LARGE, 3, etcdserver: request is too large",
    "LEASE_NOT_FOUND, 5, etcdserver: requested lease not found",
    "REVISION_TOO_OLD, 11, etcdserver: mvcc: required revision has been compacted",
    "STORE_FULL, 8, etcdserver: mvcc: database space exceeded",
    "OVERLOADED, 8, etcdserver: too many requests",
    "NO_LEADER, 14, etcdserver: request timed out",
    "TIMEOUT, 14, etcdserver: request timed out",
    "UNKNOWN_OUTCOME, 14, etcdserver: request timed out",
    "SHUTTING_DOWN, 14, etcdserver: server stopped",
    "NOT_MEMBER, 14, etcdserver: server stopped",
    "NOT_SUPPORTED, 9, etcdserver: not capable",
    "MEMBERSHIP_REFUSED, 9, why; what to do"
  })
  void nodeErrorsMapToEtcdCodesAndMessages(ErrorCode code, int grpc, String text) {
    Status status = EtcdError.of(Failed.of(code, "why", "what to do"));
    assertThat(status.getCode().value()).isEqualTo(grpc);
    assertThat(status.getDescription()).isEqualTo(text);
  }
}
