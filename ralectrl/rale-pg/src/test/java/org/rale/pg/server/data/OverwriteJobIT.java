package org.rale.pg.server.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Order;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.host.Runner;
import org.rale.pg.rejoin.CloneCheck;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Job;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;

/** What a job in place refuses to overwrite, and how the former database returns (P-15). */
@JobTests
final class OverwriteJobIT {
  @Test
  void commitsThatThePrimaryLacksAreOverwrittenOnlyIfThePlanSaidSo(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.LINKED_INSIDE);
    TestServer primary = cluster.divergeFrom(server);
    Address source = server.cloneOf(primary, /* keep= */ false).source();
    var careful = new Job.Clone(source, null, false, Job.Clone.Method.IN_PLACE);

    assertThat(
            new CloneCheck(server.host(), new Runner(server.host()), careful, cluster.state())
                .mayLoseCommits())
        .isTrue();
    assertThat(server.run(careful).problem()).contains("commits that the primary lacks");
    assertThat(server.data().file("global/pg_control")).exists();
    new ReinitRequest(server.host().settings()).submit();
    assertThat(server.poll().notes().warnings()).anyMatch(each -> each.hint().contains(".reinit"));
    server.data().markOverwritten();
    assertThat(server.poll().notes().warnings()).noneMatch(each -> each.hint().contains(".reinit"));
    server.data().markComplete();

    server.complete(new Job.Clone(source, null, false, Job.Clone.Method.DISCARDING));
    new Replacement(server.host()).removeReplaced();
    server.follow(primary);
    assertThat(server.rows()).containsExactly("shared", "new");
    assertThat(
            new CloneCheck(server.host(), new Runner(server.host()), careful, cluster.state())
                .mayLoseCommits())
        .isFalse();

    new ReinitRequest(server.host().settings())
        .submit(new Consent.ToReinit(1, false), new ReinitRequest.Terms("", false));
    assertThat(server.poll().consent()).isEqualTo(new Consent.ToReinit(1, false));
    new ReinitRequest(server.host().settings())
        .submit(new Consent.ToReinit(0, false), new ReinitRequest.Terms("", false));
    server.await("the consent for an earlier primary is withdrawn", () -> !server.poll().reinit());

    // A sparse file makes the tablespace larger than any disk.
    Path table = primary.data().file(primary.value("select pg_relation_filepath('twin')"));
    new Runner(primary.host()).run(30, "truncate", "--size=15T", table + ".9");
    assertThat(server.run(new Job.CheckClone(new Job.Clone(source, null, false))))
        .isInstanceOfSatisfying(
            Job.Result.NoRoom.class,
            refusal -> assertThat(refusal.problem()).contains("/space", "reinit --in-place"));
  }

  @Test
  void singleServerIsOverwrittenOnlyWhenArchivedAndReturnsIfTargetIsUnreachable(TestCluster cluster)
      throws Exception {
    TestRepository repository = TestRepository.create(cluster, Layout.PLAIN);
    TestServer server = repository.primary();
    repository.backUp();
    server.insert("first");
    Path needed = repository.archiveWal();

    // The backup for the way back would reach this target, but is not the one that was planned.
    server.complete(
        Order.Task.PREPARE_RESTORE, repository.inPlace(/* alone= */ true, "reserved=2"));
    server.insert("last");
    String segment = server.value("select pg_walfile_name(pg_current_wal_lsn())");
    server.stop();

    Path last = repository.archived(segment + "-").get(0);
    Path hidden = Files.move(last, cluster.shared("hidden").resolve(segment));
    assertThat(server.run(new Job.Convert(TestServer.ORDER)).problem())
        .contains("may lack the last commits");
    assertThat(server.data().isOverwritten()).isFalse();
    Files.move(hidden, last);

    Files.writeString(needed, "damaged");
    assertThat(server.run(new Job.Convert(TestServer.ORDER)).problem())
        .contains("before the end of the archive");
    assertThat(server.data().isOverwritten()).isTrue();
    server.complete(new Job.Revert());
    server.resume();
    assertThat(server.rows()).containsExactly("first", "last");
  }
}
