package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Message;
import org.rale.request.Request;
import org.rale.request.Response;

/** Removes a member that stays connected, but neither reads nor responds. */
final class UnresponsiveRemovedMemberTest {
  private static final int CHANGES = 300;
  private static final Bytes VALUE = Bytes.wrap(new byte[10_000]);

  @Test
  void unresponsiveRemovedMemberDoesNotBlockLeader() {
    ManualReplica leader = ManualReplica.inCluster().leading();
    long removal = leader.submit(new Request.Remove(3));
    leader.hear(2, leader.accepted(11));
    leader.ticks(2);
    leader.hear(2, leader.accepted(11));
    leader.sync();
    leader.hear(2, leader.accepted(12));
    assertThat(leader.answer(removal)).isEqualTo(new Response.Removed(3));

    int before = leader.messages(3, Message.AppendRequest.class).size();
    for (int i = 0; i < CHANGES; i++) {
      long client =
          leader.submit(
              new Request.Change(new StoreCommand.Put(Origin.NONE, Bytes.utf8("k" + i), VALUE)));
      leader.sync();
      leader.hear(2, leader.accepted(13 + i));
      assertThat(leader.answer(client)).isInstanceOf(Response.Stored.class);
    }
    // The unacknowledged messages to it are bounded.
    assertThat(leader.messages(3, Message.AppendRequest.class).size() - before)
        .isLessThan(CHANGES / 2);

    for (int i = 0; i < ManualReplica.PATIENCE; i++) {
      leader.ticks(1);
      leader.hear(2, leader.accepted(12 + CHANGES));
    }
    assertThat(leader.replica().raftStatus().departing()).isEmpty();
    leader.sent.clear();
    leader.put("last", "v", Origin.NONE);
    assertThat(leader.sent).noneMatch(sent -> sent.to() == 3);
  }
}
