package org.rale.raled.etcd.service;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.HexFormat;
import java.util.function.Function;
import org.rale.raled.etcd.proto.AlarmRequest;
import org.rale.raled.etcd.proto.AlarmResponse;
import org.rale.raled.etcd.proto.AlarmType;
import org.rale.raled.etcd.proto.DefragmentRequest;
import org.rale.raled.etcd.proto.DefragmentResponse;
import org.rale.raled.etcd.proto.HashKVRequest;
import org.rale.raled.etcd.proto.HashKVResponse;
import org.rale.raled.etcd.proto.HashRequest;
import org.rale.raled.etcd.proto.HashResponse;
import org.rale.raled.etcd.proto.MaintenanceGrpc;
import org.rale.raled.etcd.proto.MoveLeaderRequest;
import org.rale.raled.etcd.proto.MoveLeaderResponse;
import org.rale.raled.etcd.proto.ResponseHeader;
import org.rale.raled.etcd.proto.SnapshotRequest;
import org.rale.raled.etcd.proto.SnapshotResponse;
import org.rale.raled.etcd.proto.StatusRequest;
import org.rale.raled.etcd.proto.StatusResponse;
import org.rale.raled.members.NodeReport;
import org.rale.request.Limits;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Room;

/** etcd's Maintenance service: the state of this node, and operators' commands. */
public final class MaintenanceService extends MaintenanceGrpc.MaintenanceImplBase {
  /** The release of etcd whose interface this is: three numbers, as clients parse them. */
  public static final String ETCD_VERSION = "3.5.0";

  private final EtcdNode node;

  public MaintenanceService(EtcdNode node) {
    this.node = node;
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> call) {
    ask(this::status, call);
  }

  /** Asks the node for its STATUS, and makes an answer of the fields. */
  private <A> void ask(Function<NodeReport, A> answer, StreamObserver<A> call) {
    node.answer(
        new Request.Status(),
        Response.StatusReport.class,
        report -> answer.apply(NodeReport.of(report, null).orElseThrow()),
        call);
  }

  private StatusResponse status(NodeReport report) {
    // etcdctl divides by it.
    long size = Math.max(1, report.number("live_bytes"));
    StatusResponse.Builder answer =
        StatusResponse.newBuilder()
            .setHeader(node.header())
            .setVersion(ETCD_VERSION)
            .setDbSize(size)
            .setDbSizeInUse(size)
            .setLeader(Math.max(0, report.number("leader_id")))
            .setRaftIndex(report.number("last_log_index"))
            .setRaftTerm(report.number("term"))
            .setRaftAppliedIndex(report.number("last_applied"))
            .setIsLearner(report.text("role").equals("learner"));
    String problem = report.fields().get("problem");
    if (problem != null) {
      answer.addErrors(problem);
    }
    return answer.build();
  }

  /**
   * The alarm NOSPACE only describes the store, so it cannot be disarmed. A client that raises one
   * expects writes to stop.
   */
  @Override
  public void alarm(AlarmRequest request, StreamObserver<AlarmResponse> call) {
    if (request.getAction() == AlarmRequest.AlarmAction.ACTIVATE
        && request.getAlarm() != AlarmType.NONE) {
      call.onError(
          EtcdError.unimplemented(
              "this cluster has no alarms that a client can raise: it refuses new data while"
                  + " max_size is reached, and takes it again once there is room"));
    } else if (request.getAction() == AlarmRequest.AlarmAction.GET
        && request.getAlarm() != AlarmType.CORRUPT) {
      ask(this::alarms, call);
    } else {
      EtcdNode.answer(AlarmResponse.newBuilder().setHeader(node.header()).build(), call);
    }
  }

  private AlarmResponse alarms(NodeReport report) {
    ResponseHeader header = node.header();
    AlarmResponse.Builder answer = AlarmResponse.newBuilder().setHeader(header);
    if (Room.of(report.number("live_bytes"), report.number("max_size_bytes")) == Room.NONE
        || Room.of(report.number("memory_bytes"), report.number("memory_limit_bytes"))
            == Room.NONE) {
      answer.addAlarmsBuilder().setMemberID(header.getMemberId()).setAlarm(AlarmType.NOSPACE);
    }
    return answer.build();
  }

  @Override
  public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> call) {
    new SnapshotStream(node, (ServerCallStreamObserver<SnapshotResponse>) call).begin();
  }

  @Override
  public void hash(HashRequest request, StreamObserver<HashResponse> call) {
    ask(
        report ->
            HashResponse.newBuilder()
                .setHeader(node.header(report.number("last_applied")))
                .setHash(hash(report))
                .build(),
        call);
  }

  /** Nodes with the same {@code hash_revision}, which is a log index, have the same hash. */
  @Override
  public void hashKV(HashKVRequest request, StreamObserver<HashKVResponse> call) {
    ask(
        report -> {
          long index = report.number("last_applied");
          ResponseHeader header = node.header(index);
          if (request.getRevision() > index) {
            throw EtcdError.FUTURE_REVISION.exception();
          } else if (request.getRevision() != 0 && request.getRevision() < header.getRevision()) {
            throw EtcdError.COMPACTED.exception();
          }
          return HashKVResponse.newBuilder()
              .setHeader(header)
              .setHash(hash(report))
              .setHashRevision(index)
              .build();
        },
        call);
  }

  private static int hash(NodeReport report) {
    return Long.hashCode(HexFormat.fromHexDigitsToLong(report.text("state_hash")));
  }

  /** A node rewrites its file automatically when that saves space. */
  @Override
  public void defragment(DefragmentRequest request, StreamObserver<DefragmentResponse> call) {
    EtcdNode.answer(DefragmentResponse.newBuilder().setHeader(node.header()).build(), call);
  }

  @Override
  public void moveLeader(MoveLeaderRequest request, StreamObserver<MoveLeaderResponse> call) {
    long id = request.getTargetID();
    if (id < 0 || id > Limits.MAX_NODE_ID) {
      call.onError(EtcdError.BAD_TRANSFEREE.exception());
      return;
    }
    node.answer(
        new Request.Transfer((int) id),
        Response.Transferred.class,
        _ -> MoveLeaderResponse.newBuilder().setHeader(node.header()).build(),
        call);
  }
}
