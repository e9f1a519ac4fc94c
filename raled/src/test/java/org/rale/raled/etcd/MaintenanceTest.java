package org.rale.raled.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.nio.file.Files;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.rale.bytes.Bytes;
import org.rale.clusterdb.ClusterDbFile;
import org.rale.clusterdb.Survey;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raled.etcd.proto.HealthCheckRequest;
import org.rale.raled.etcd.proto.HealthCheckResponse;
import org.rale.raled.etcd.proto.HealthGrpc;
import org.rale.raled.etcd.proto.MaintenanceGrpc;
import org.rale.raled.etcd.proto.RangeRequest;
import org.rale.raled.etcd.proto.SnapshotRequest;
import org.rale.raled.etcd.proto.SnapshotResponse;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** Snapshots, alarms and health probes through etcd's API. */
@Timeout(60)
class MaintenanceTest extends LiveNodeFixture {
  private Iterator<SnapshotResponse> snapshot() {
    return MaintenanceGrpc.newBlockingStub(node.channel)
        .snapshot(SnapshotRequest.getDefaultInstance());
  }

  private static byte[] save(Iterator<SnapshotResponse> messages) {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    while (messages.hasNext()) {
      SnapshotResponse message = messages.next();
      assertThat(message.getRemainingBytes() > 0).isEqualTo(messages.hasNext());
      file.writeBytes(message.getBlob().toByteArray());
    }
    return file.toByteArray();
  }

  private Survey survey(byte[] bytes) throws Exception {
    try (ClusterDbFile file =
        ClusterDbFile.open(Files.write(directory.resolve("snapshot.db"), bytes))) {
      assertThat(file.isBackup()).isTrue();
      return file.survey(/* applyLog= */ true);
    }
  }

  @Test
  void snapshotIsABackupWithTheChecksumThatEtcdctlExpects() throws Exception {
    put("long", "x".repeat(600_000));
    long revision = put("k", "v");

    byte[] file = save(snapshot());

    assertThat(file.length % 512).isEqualTo(32);
    assertThat(file)
        .endsWith(
            MessageDigest.getInstance("SHA-256").digest(Arrays.copyOf(file, file.length - 32)));
    Survey survey = survey(file);
    assertThat(survey.damage()).isNull();
    assertThat(survey.reach().cutBytes()).isZero();
    assertThat(survey.held().table().size()).isEqualTo(2);
    assertThat(survey.held().table().revision()).isEqualTo(revision);
  }

  @Test
  void S_05_truncatedOrCorruptedSnapshotIsDetectedAsDamaged() throws Exception {
    put("k", "v");
    byte[] file = save(snapshot());
    for (int at = 4_096; at < file.length; at += 7) {
      byte[] changed = file.clone();
      changed[at] ^= 1;
      assertThat(survey(changed).damage()).as("changed at %d", at).isNotNull();
      assertThat(survey(Arrays.copyOf(file, at)).damage()).as("cut at %d", at).isNotNull();
    }
  }

  @Test
  void S_16_aSnapshotIsFetchedNoFasterThanItsClientReads() throws Exception {
    int values = 30;
    for (int i = 0; i < values; i++) {
      node.carryOut(
          new Request.Change(
              new StoreCommand.Put(
                  Origin.NONE, Bytes.utf8("k" + i), Bytes.wrap(new byte[256 << 10]))));
    }
    AtomicInteger fetched = new AtomicInteger();
    node.divert(
        Request.BackupPiece.class::isInstance,
        (request, ms, reply) -> {
          fetched.incrementAndGet();
          reply.accept(node.carryOut(request));
        });

    Iterator<SnapshotResponse> unread = snapshot();
    // Each of these takes the connection at least as long as a piece.
    for (int i = 0; i < values; i++) {
      kv.range(RangeRequest.newBuilder().setKey(text("none")).build());
    }

    assertThat(fetched.get()).isLessThan(values / 2);
    assertThat(survey(save(unread)).held().table().size()).isEqualTo(values);
  }

  @Test
  void activatingAnAlarmIsUnimplementedButDeactivatingSucceeds() throws Exception {
    assertThat(
            node.server.post(
                "/v3/maintenance/alarm", "{\"action\":\"ACTIVATE\",\"alarm\":\"NOSPACE\"}"))
        .startsWith("501 ")
        .contains("no alarms");
    assertThat(
            node.server.post(
                "/v3/maintenance/alarm", "{\"action\":\"DEACTIVATE\",\"alarm\":\"NOSPACE\"}"))
        .startsWith("200 ");
  }

  @Test
  void nospaceIsListedWhileEitherLimitIsReached() throws Exception {
    for (List<String> fields :
        List.of(
            List.of("live_bytes", "max_size_bytes"),
            List.of("memory_bytes", "memory_limit_bytes"))) {
      Response full =
          new Response.StatusReport(
              fields.stream().map(name -> Response.Field.of(name, 1 << 20)).toList());
      node.divert(Request.Status.class::isInstance, (_, _, reply) -> reply.accept(full));

      assertThat(node.server.post("/v3/maintenance/alarm", "{}")).contains("NOSPACE");
      assertThat(node.server.post("/v3/maintenance/alarm", "{\"alarm\":\"CORRUPT\"}"))
          .doesNotContain("NOSPACE");
    }
    node.divertNothing();
    assertThat(node.server.post("/v3/maintenance/alarm", "{}"))
        .startsWith("200 ")
        .doesNotContain("NOSPACE");
  }

  @Test
  void clientOfTheV2ApiLearnsWhatToChange() throws Exception {
    assertThat(node.server.post("/v2/machines", "")).startsWith("404 ").contains("etcd3");
  }

  @Test
  void jsonApiIsAlsoServedUnderV3beta() throws Exception {
    put("k", "v");
    assertThat(node.server.post("/v3beta/kv/range", "{\"key\":\"aw==\"}"))
        .startsWith("200 ")
        .contains("dg==");
    assertThat(node.server.post("/v3beta/kv/nothing", "{}")).startsWith("404 ");
  }

  private String get(String path) throws Exception {
    String answer = node.server.raw(ScriptedServer.request("GET " + path, ""));
    return answer.split(" ", 3)[1] + " " + answer.substring(answer.indexOf("\r\n\r\n") + 4);
  }

  @Test
  void aNodeWithoutAMajorityIsAliveButNotReady() throws Exception {
    assertThat(get("/readyz")).isEqualTo("200 ok\n");
    assertThat(get("/readyz?verbose"))
        .isEqualTo("200 [+]serializable_read ok\n[+]linearizable_read ok\n[+]non_learner ok\nok\n");

    node.divert(
        Request.Read.class::isInstance,
        (request, ms, reply) -> reply.accept(Failed.of(ErrorCode.NO_LEADER, "no leader")));

    assertThat(get("/readyz"))
        .startsWith("503 ")
        .contains("[-]linearizable_read failed: no leader\n");
    assertThat(get("/readyz/linearizable_read")).startsWith("503 ");
    assertThat(get("/readyz?exclude=%zz")).startsWith("503 ");
    assertThat(get("/readyz?exclude=linearizable_read")).isEqualTo("200 ok\n");
    assertThat(get("/livez")).isEqualTo("200 ok\n");
    assertThat(get("/health")).startsWith("503 ");
    assertThat(get("/health?exclude=NOSPACE&serializable=true"))
        .isEqualTo("200 {\"health\":\"true\"}");
  }

  @Test
  void grpcProbesNeedNoLoginAndFailWhenTheNodeStops() {
    node.server.access.require(true);
    HealthGrpc.HealthBlockingStub health = HealthGrpc.newBlockingStub(node.channel);
    HealthCheckRequest server = HealthCheckRequest.getDefaultInstance();
    Iterator<HealthCheckResponse> watched = health.watch(server);

    assertThat(List.of(health.check(server), watched.next()))
        .allMatch(answer -> answer.getStatus() == HealthCheckResponse.ServingStatus.SERVING);
    assertThatThrownBy(
            () -> health.check(HealthCheckRequest.newBuilder().setService("other").build()))
        .hasMessageContaining("NOT_FOUND");

    node.server.beginStop();
    assertThatThrownBy(watched::next).hasMessageContaining("server stopped");
    assertThatThrownBy(() -> health.check(server)).hasMessageContaining("server stopped");
  }
}
