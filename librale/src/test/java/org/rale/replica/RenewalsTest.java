package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Denial;
import org.rale.raft.Entry;
import org.rale.raft.Message;
import org.rale.raft.Payload;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.LeaseMessage;
import org.rale.wire.LeaseMessage.Renewal;

/** How renewals pass from one leader to the next. A tick is 10 ms. */
final class RenewalsTest {
  private static final long LEASE = (1L << 44) + 1;
  private static final int TTL_MS = 10_000;

  /** The index of the grant. The next one opens term 3. */
  private static final long GRANTED_AT = 13;

  private final ManualReplica node = ManualReplica.inCluster().following();

  /** Node 1 has restarted in term 1. It follows node 2 in term 2, which has granted the lease. */
  RenewalsTest() {
    node.link(3);
    List<Entry> entries = new ArrayList<>(List.of(new Entry(11, 2, new Payload.Empty())));
    for (StoreCommand command :
        List.of(
            new StoreCommand.SkipLeaseIds(0), new StoreCommand.LeaseGrant(Origin.NONE, TTL_MS))) {
      entries.add(
          new Entry(11 + entries.size(), 2, new Payload.Command(StoreCodec.encode(command))));
    }
    node.hear(2, new Message.AppendRequest(2, 1, 10, 1, GRANTED_AT, entries));
    node.sync();
  }

  private static List<Renewal> renewal(long number, int ageMs) {
    return List.of(new Renewal(LEASE, 2, number, ageMs));
  }

  private void summary(long number, int ageMs) {
    node.hear(2, new LeaseMessage.Summary(2, number, GRANTED_AT, renewal(number, ageMs)));
  }

  /** Node 3 elects node 1 in term 3. */
  private void elect() {
    while (node.messages(3, Message.PreVoteRequest.class).isEmpty()) {
      node.ticks(1);
    }
    node.hear(3, new Message.PreVoteResponse(2, 3, Denial.NONE));
    node.sync();
    node.hear(3, new Message.VoteResponse(3, Denial.NONE, 101));
    node.sync();
    lead(1);
  }

  private void lead(int ticks) {
    long last = GRANTED_AT + 1;
    for (int i = 0; i < ticks; i++) {
      node.hear(3, new Message.AppendResponse(3, node.sequence(3), true, last, 0, 0, last));
      node.ticks(1);
    }
  }

  private long leftMs() {
    long token = node.submit(new Request.LeaseTime(LEASE));
    List<Message.Heartbeat> asked = node.messages(3, Message.Heartbeat.class);
    node.hear(3, new Message.HeartbeatResponse(3, asked.get(asked.size() - 1).round(), 0));
    return ((Response.LeaseTime) node.answer(token)).leftMs();
  }

  @Test
  void newLeaderResumesTtlFromLastRenewalKnownToMajority() {
    summary(1, 9_000);
    elect();
    node.hear(3, new LeaseMessage.Report(3, 2, GRANTED_AT, 0, renewal(2, 4_000)));
    assertThat(leftMs()).isEqualTo(6_010);
  }

  @Test
  void renewalAgeOfAYearIsReported() {
    long year = 365 * 86_400_000L;
    node.hear(
        2, new LeaseMessage.Summary(2, 1, GRANTED_AT, List.of(new Renewal(LEASE, 2, 1, year))));
    node.hear(2, new LeaseMessage.Query(2));
    assertThat(node.aboutLeases(2, LeaseMessage.Report.class))
        .extracting(report -> report.renewals().get(0).ageMs())
        .containsExactly(year - 10);
  }

  @Test
  void newLeaderUsesHighestReportedAgeOfSameLeaseRenewal() {
    summary(1, 2_000);
    elect();
    node.hear(3, new LeaseMessage.Report(3, 2, GRANTED_AT, 0, renewal(1, 7_000)));
    assertThat(leftMs()).isEqualTo(3_010);
  }

  @Test
  void S_12_newLeaderGrantsFullTtlWithoutMajorityReports() {
    summary(1, 60_000);
    elect();
    lead(100);
    assertThat(node.replica().raftStatus().lastIndex()).isEqualTo(GRANTED_AT + 1);
    assertThat(leftMs()).as("the full ttl from its first entry on").isEqualTo(9_000);
  }

  @Test
  void S_12_reportOfNodeThatMayHaveForgottenRenewalsIsNotCounted() {
    summary(1, 9_000);
    elect();
    node.hear(3, new LeaseMessage.Report(3, 0, 0, 2, List.of()));
    lead(100);
    assertThat(leftMs()).isEqualTo(9_000);
  }

  @Test
  void formerLeaderReportsItsLeaseRenewalRecordAsCompleteThroughItsTerm() {
    elect();
    node.hear(3, new LeaseMessage.Report(3, 2, GRANTED_AT, 0, renewal(1, 7_000)));
    node.hear(3, new Message.Heartbeat(4, 0, 0, 1));
    node.sync();
    node.hear(3, new LeaseMessage.Query(4));
    assertThat(node.aboutLeases(3, LeaseMessage.Report.class))
        .singleElement()
        .satisfies(report -> assertThat(report.completeBefore()).isEqualTo(4));
  }

  @Test
  void newLeaderWithoutOwnRenewalRecordResumesTtlFromPeersReport() {
    elect();
    node.hear(3, new LeaseMessage.Report(3, 2, GRANTED_AT, 0, renewal(1, 7_000)));
    assertThat(leftMs()).isEqualTo(3_010);
  }

  @Test
  void S_12_newLeaderIgnoresRenewalSummaryFromEarlierMembership() {
    node.hear(2, new LeaseMessage.Summary(2, 1, 9, renewal(1, 9_000)));
    elect();
    node.hear(3, new LeaseMessage.Report(3, 2, 9, 0, renewal(1, 9_000)));
    lead(100);
    assertThat(leftMs()).isEqualTo(9_000);
  }

  @Test
  void S_12_eachRenewalNeedsItsOwnMajorityAcknowledgement() {
    elect();
    long first = node.submit(new Request.LeaseKeepAlive(LEASE));
    long second = node.submit(new Request.LeaseKeepAlive(LEASE));
    assertThat(node.answer(first)).isNull();
    LeaseMessage.Renewed batch = node.aboutLeases(3, LeaseMessage.Renewed.class).get(0);
    node.noteRenewals(3);
    assertThat(node.answer(first)).isEqualTo(new Response.LeaseKept(LEASE, TTL_MS));
    node.hear(2, new LeaseMessage.Noted(3, batch.number()));
    assertThat(node.answer(second)).isNull();
    node.noteRenewals(3);
    assertThat(node.answer(second)).isEqualTo(new Response.LeaseKept(LEASE, TTL_MS));
  }

  @Test
  void leaseRenewalDoesNotWaitForLeadersDiskSync() {
    elect();
    node.put("k", "v", Origin.NONE);
    long last = GRANTED_AT + 2;
    for (int peer : List.of(2, 3)) {
      node.hear(peer, new Message.AppendResponse(3, node.sequence(peer), true, last, 0, 0, last));
    }
    assertThat(node.replica().appliedIndex()).isLessThan(node.replica().raftStatus().commitIndex());
    long token = node.submit(new Request.LeaseKeepAlive(LEASE));
    node.noteRenewals(3);
    assertThat(node.answer(token)).isEqualTo(new Response.LeaseKept(LEASE, TTL_MS));
  }

  @Test
  void S_01_followerAcknowledgesRenewalsOnlyInCurrentDurableTerm() {
    node.hear(3, new Message.Heartbeat(3, 0, 0, 1));
    node.hear(2, new LeaseMessage.Renewed(2, 1, List.of(LEASE)));
    node.hear(3, new LeaseMessage.Renewed(3, 1, List.of(LEASE)));
    node.sync();
    node.hear(3, new LeaseMessage.Renewed(3, 2, List.of(LEASE)));
    assertThat(node.aboutLeases(2, LeaseMessage.Noted.class)).isEmpty();
    assertThat(node.aboutLeases(3, LeaseMessage.Noted.class))
        .containsExactly(new LeaseMessage.Noted(3, 2));
  }

  @Test
  void timeWithoutLeaderDoesNotCountAgainstTtl() {
    summary(1, 2_000);
    node.ticks(3_000);
    node.sent.clear();
    elect();
    node.hear(3, new LeaseMessage.Report(3, 2, GRANTED_AT, 0, renewal(1, 0)));
    assertThat(leftMs()).isBetween(7_700L, 8_000L);
  }
}
