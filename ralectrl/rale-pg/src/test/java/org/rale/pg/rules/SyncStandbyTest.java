package org.rale.pg.rules;

import static org.rale.pg.rules.SiteFixture.WRITING;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.rale.agentkeys.Quorum;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.sync.StandbyProgress;
import org.rale.pg.rules.sync.SyncStandby;

/** The key sync promises no more than PostgreSQL enforces (P-05). The key names pg1. */
final class SyncStandbyTest {
  private static final String NAMED = Quorum.of(List.of("pg1")).names();
  private static final String ANOTHER = Quorum.of(List.of("pg3")).names();
  private static final Server.Sender STANDBY = sender(1, "db1", 4000);
  private static final Server.Sender IMPOSTOR = sender(2, "elsewhere", 4001);

  @TestFactory
  Stream<DynamicTest> p05PromiseIsWithdrawnUnlessTheServerAndItsFileKeepIt() {
    return new Guarded("writes sync=pg2 -", f -> lead(f, "", ""), SyncStandbyTest::step)
        .unless("both have the standby", f -> lead(f, NAMED, NAMED))
        .evenIf("the server has it, but a reload would empty the setting", f -> lead(f, NAMED, ""))
        .evenIf("the server has it, but a reload would name another", f -> lead(f, NAMED, ANOTHER))
        .evenIf("only the file has it", f -> lead(f, "", NAMED))
        .evenIf("the file has it, but the server has another", f -> lead(f, ANOTHER, NAMED))
        .unless("a reload would block all commits", f -> lead(f, NAMED, Command.NOBODY))
        .unless("the server blocks all commits", f -> lead(f, Command.NOBODY, NAMED))
        .evenIf(
            "both have it, but another receiver uses its name",
            f -> f.server = primary(NAMED, NAMED, List.of(STANDBY, IMPOSTOR)))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> p05CheckpointerIsTrustedOnlyUnderAPromiseThatIsKept() {
    return new Guarded(
            "RememberSync[obeyed=true]", f -> lead(f, NAMED, NAMED), SyncStandbyTest::step)
        .unless("a reload would name another standby", f -> lead(f, NAMED, ANOTHER))
        .unless("the server has another standby", f -> lead(f, ANOTHER, NAMED))
        .unless("the key names no standby", f -> f.put("sync=pg2 -"))
        .unless("the promise is a former primary's", f -> f.put("sync=pg3 pg1"))
        .unless(
            "another receiver uses the standby's name",
            f -> f.server = primary(NAMED, NAMED, List.of(STANDBY, IMPOSTOR)))
        .tests();
  }

  private static void lead(SiteFixture f, String loaded, String inFile) {
    f.site(WRITING);
    f.put("primary=pg2 i 0", "sync=pg2 pg1", "position=3 500");
    f.member("pg1", "state=replica streaming=1 receiver=4000");
    f.member("pg2", "state=primary");
    f.role = Data.Role.PRIMARY;
    f.server = primary(loaded, inFile, List.of(STANDBY));
  }

  private static String step(SiteFixture f) {
    Components parts = f.parts();
    Server.Primary primary = (Server.Primary) f.server;
    SyncStandby sync =
        new SyncStandby(
            parts.out,
            parts.jobs,
            parts.health,
            parts.shortLease,
            parts.witnesses,
            parts.receivers,
            parts.syncSetting,
            new StandbyProgress(parts.out, parts.disk, parts.witnesses));
    parts.receivers.step(f.seen(), primary);
    // A new connection is not suspected until its agent has had time to report it.
    f.now += 4000;
    parts.receivers.step(f.seen(), primary);
    return f.decide(seen -> {
      var _ = sync.step(seen, primary);
    });
  }

  private static Server.Primary primary(String loaded, String inFile, List<Server.Sender> senders) {
    Server.Vitals vitals = new Server.Vitals(0, 0, 0, 0, 0, null, 0);
    return new Server.Primary(
        vitals, 3, loaded, inFile, senders, 0, false, false, Set.of(), Set.of());
  }

  private static Server.Sender sender(long pid, String host, long port) {
    return new Server.Sender("pg1", new Server.Client(pid, host, port), true, 500, 500, true);
  }
}
