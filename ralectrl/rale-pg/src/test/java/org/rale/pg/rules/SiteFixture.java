package org.rale.pg.rules;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.AgentSiteView;
import org.rale.agentkeys.AgentStatus;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.Roster;
import org.rale.agentkeys.States;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SessionState;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.model.Wal;
import org.rale.pg.rules.repair.Repair;
import org.rale.pg.rules.sites.Sites;

/**
 * The agent of pg2, for tests of the guards that the simulator seldom reaches. At first its site is
 * the second one and follows, and its server is a detached standby with WAL up to 500 on timeline
 * 3. The other site has the servers x and y.
 */
public final class SiteFixture {
  public static final Address X = new Address("x", 5432);
  public static final String FOLLOWING = "role=following number=2";
  public static final String WRITING = "role=writing number=4";
  static final String FORCED = WRITING + " required-tl=0 required-lsn=0";

  /** The report of the other site's primary, as a change for {@link #answer}. */
  public static final String PRIMARY = "state=primary token=9 settled=0";

  public Server server = standby(null, false);
  public String system = "7";
  public Wal wal = wal("2:100,3:500");
  public Data.Role role = Data.Role.STANDBY;
  boolean crashed;
  public boolean reinit;
  public Consent consent = Consent.NONE;
  List<Problem> warnings = List.of();
  boolean fresh = true;
  public boolean mayLead = true;
  Policy.Mode mode = Policy.Mode.ON;
  public long now = 1_000_000;

  /** The mark with which the agent starts; null for that of the store. */
  @Nullable SiteMark mark;

  private final List<String> keys = new ArrayList<>();
  private @Nullable Components parts;

  public SiteFixture() {
    put("system=7", "timeline=3", "sync=other.site");
    site(FOLLOWING);
    other("role=writing number=3");
    member("pg1", "state=replica");
    member("pg2", "state=replica");
  }

  /** See {@link States#of}. */
  public void put(String... changes) {
    keys.addAll(List.of(changes));
  }

  public void site(String fields) {
    put("site=" + siteText(fields));
  }

  static String siteText(String changes) {
    return change("version=1 serial=1 pairing=id side=second paired-on=2 followed=1", changes);
  }

  public void other(String state) {
    put("other-site=version=1 " + state + " servers=x/x:5432,y/y:5432");
  }

  public void member(String name, String fields) {
    member(name, fields, status("following-site/connecting", null));
  }

  public void member(String name, String fields, AgentStatus status) {
    String address = "conn=" + name.replace("pg", "db") + ":5432";
    put("server/" + name + "=" + address);
    put("node/" + name + "=" + change(address + " tl=3 lsn=500 release=0.9.0", fields));
    States.report(status).changes().stream()
        .filter(each -> each.path().startsWith(ClusterState.DETAIL))
        .forEach(each -> put(ClusterState.DETAIL + "node/" + name + "=" + each.value()));
  }

  public static AgentStatus status(String state, @Nullable Problem problem) {
    return status(state, problem, AgentSiteView.NONE);
  }

  public static AgentStatus status(String state, @Nullable Problem problem, AgentSiteView site) {
    return new AgentStatus(state, problem, List.of(), null, -1, Inventory.NONE, -1, null, site);
  }

  private static String change(String fields, String changes) {
    String text = fields;
    for (String field : changes.split(" ", -1)) {
      text = text.replaceAll("(^| )" + field.replaceFirst("=.*", "") + "=\\S*", "") + " " + field;
    }
    return text.strip();
  }

  public static Wal wal(String history) {
    return report("x", "wal=" + history).wal();
  }

  /** Returns a standby that has replayed up to 400. It is detached unless it has a source. */
  public static Server.Standby standby(@Nullable Address source, boolean streaming) {
    boolean alone = source == null;
    Server.UpstreamLink link = new Server.UpstreamLink(0, 0, -1, alone, alone, !alone);
    return standby(source, streaming, Server.Replay.IDLE, link);
  }

  static Server.Standby standby(
      @Nullable Address source, boolean streaming, Server.Replay replay, Server.UpstreamLink link) {
    Server.Vitals vitals = new Server.Vitals(0, 0, 0, 0, 0, source, 0);
    return new Server.Standby(vitals, true, 400, streaming, 0, replay, false, false, link);
  }

  public static Server writable() {
    Server.Vitals vitals = new Server.Vitals(0, 0, 0, 0, 0, null, 0);
    return new Server.Unavailable(vitals, Server.Cause.REFUSING, true, "", 0);
  }

  public void stop() {
    server = new Server.Stopped(Server.Ending.IN_RECOVERY, false, false, 0);
  }

  public void empty() {
    server = new Server.Empty();
    system = "";
    wal = Wal.NONE;
  }

  /** Makes the server the primary of its site. */
  public void serve() {
    put("primary=pg2 i 0");
    server = writable();
    parts().lock.read(seen());
    parts().lock.arm();
    parts().health.markAnnounced();
  }

  public Observation seen() {
    Report.Notes none = Report.Notes.NONE;
    Report.Notes notes =
        new Report.Notes(
            List.of(),
            "",
            "",
            none.archived(),
            warnings,
            "",
            false,
            none.slots(),
            0,
            none.inventory(),
            none.freezes());
    Data data = new Data(system, wal, 0, role, crashed);
    Observation seen =
        Observations.of(server, data, States.of(keys.toArray(String[]::new)))
            .withPolicy(Observations.policy(mode, mayLead))
            .withReport(
                new Report(
                    server, data, SessionState.UNTROUBLED, reinit, consent, false, true, "", notes),
                now)
            .at(now, now);
    return fresh ? seen : seen.withStaleCluster();
  }

  /** Starts the agent at the first call. */
  Components parts() {
    Components started = parts;
    if (started == null) {
      Observation seen = seen();
      SiteMark onDisk = mark != null ? mark : SiteMark.of(seen.cluster());
      started = new Components(seen.policy(), null, Roster.NONE, onDisk);
      parts = started;
      started.sites.ask(seen);
    }
    return started;
  }

  public Sites sites() {
    return parts().sites;
  }

  public Repair repair() {
    return parts().repair;
  }

  public JobSlot jobs() {
    return parts().jobs;
  }

  public String decideAsFollowingSite() {
    return decide(new FollowingSite(parts(), seen(), null)::step);
  }

  /** Returns the report of a settled standby with WAL up to 900, with these changes. */
  public static ServerReport report(String node, String changes) {
    String fields =
        "version=1 pairing=id side=first role=writing number=3 servers=x/x:5432,y/y:5432 node=%s"
            + " state=replica system=7 settled=1 wal=2:100,3:900";
    return ServerReport.parse(change(fields.formatted(node), changes)).orElseThrow();
  }

  public static SiteReply.Answer answerOf(String node, String changes, boolean writable) {
    return new SiteReply.Answer(
        new Address(node, 5432), report(node, changes), writable, 0, 0, 0, 0, false);
  }

  /** Lets a server of the other site answer; see {@link #report}. */
  public void answer(String node, String changes) {
    reply(answerOf(node, changes, changes.contains("state=primary")));
  }

  public void reply(SiteReply reply) {
    sites().ask(seen());
    sites().replied(reply);
    sites().ask(seen());
  }

  /** Lets the agent write its mark and its report, and returns what it has written. */
  Action.@Nullable PublishSite publish(AgentReport.State state, @Nullable String error) {
    var _ = parts().out.takeActions();
    sites().ask(seen());
    sites().publish(seen(), state);
    for (Action action : parts().out.takeActions()) {
      if (action instanceof Action.PublishSite written) {
        if (error != null) {
          sites().published(new AgentInput.SitePublished(error));
        }
        return written;
      }
    }
    return null;
  }

  Action.@Nullable PublishSite publish() {
    return publish(AgentReport.State.REPLICA, "");
  }

  /** Returns all that a decision does and reports, as text. */
  public String decide(Consumer<Observation> decision) {
    Outbox out = parts().out;
    var _ = drain(out);
    var poll = parts().polls.begin(List.of());
    parts().polls.end(false, false);
    out.beginDecision();
    decision.accept(seen());
    return drain(out);
  }

  private static String drain(Outbox out) {
    StringBuilder text = new StringBuilder();
    out.takeCommands().forEach(each -> text.append(each).append('\n'));
    out.takeActions().forEach(each -> text.append(each).append('\n'));
    Outbox.Write write = out.takeWrite();
    Update update = write == null ? Update.NONE : write.update();
    update.conditions().forEach(each -> text.append("if " + each.path() + " is unchanged\n"));
    for (Update.Change each : update.changes()) {
      text.append("writes ").append(each.path()).append('=').append(each.value()).append('\n');
    }
    Problem problem = out.problem();
    return text + (problem == null ? "" : problem.code() + ": " + problem.text());
  }

  /** Starts a job that replaces the data of the stopped server. */
  void run(Job job) {
    stop();
    parts().jobs.runOnData(seen(), job, (later, result) -> {});
  }

  public static Job.Clone cloneBy(Job.Clone.Method method) {
    return new Job.Clone(X, null, false, method);
  }

  public static Job.Rewind rewind() {
    return new Job.Rewind(X, new Position(3, 400));
  }
}
