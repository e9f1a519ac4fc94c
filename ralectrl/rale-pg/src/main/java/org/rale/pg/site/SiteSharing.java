package org.rale.pg.site;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.EffectiveConfiguration;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.SiteUnion;
import org.rale.agentkeys.Update;
import org.rale.client.output.Failure;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.RemoteSite;
import org.rale.pg.host.Uptime;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.server.configuration.ArchiveCommand;
import org.rale.pg.server.configuration.SharedFiles;
import org.rale.pg.site.SiteProfile.InForce;
import org.rale.pg.site.SiteProfile.Union;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.ConfigurationStore;
import org.rale.pg.store.ConfigurationStore.Stored;

/**
 * Exchanges {@link SiteProfile}s with the other site, stores what that site shares, and reports
 * what a takeover would change. One thread calls {@link #receive} and {@link #publish} in each
 * round. No decision of the agent waits for it.
 */
public final class SiteSharing {
  /** A change takes a few rounds to arrive, to be tested, and to show in the reports. */
  private static final long SETTLE_MS = 15_000;

  private static final String AUTHOR = "the other site";

  private final Host host;
  private final Link link;
  private final SharedFiles files;

  /** The last text of each remote server's file. */
  private final Map<Address, String> texts = new HashMap<>();

  private final Map<ProblemCode, Long> foundSince = new HashMap<>();
  private ClusterState cluster = ClusterState.EMPTY;

  /** At a following site, the primary's. It outlasts the line, as a takeover is then likeliest. */
  private List<SiteProfile> remote = List.of();

  private volatile List<Problem> warnings = List.of();

  /** See {@link SiteWork#read}. */
  public interface Link {
    Optional<String> read(Address server, String path, String known) throws InterruptedException;
  }

  public SiteSharing(Host host, Link link, SharedFiles files) {
    this.host = host;
    this.link = link;
    this.files = files;
  }

  /** Any thread may call it. */
  public List<Problem> warnings() {
    return warnings;
  }

  /** Returns whether there is anything to do. */
  public boolean isDue() {
    return host.remote().own().isPaired() || cluster.site().isPaired();
  }

  /** Returns whether this site gets the common configuration from the other, as of this round. */
  public boolean receives() {
    return SiteUnion.receives(cluster);
  }

  /** Begins a round. */
  public void observe(ClusterStore keys) throws Failure {
    ClusterState next = isDue() ? keys.read() : ClusterState.EMPTY;
    if (!next.site().state().equals(cluster.site().state())) {
      remote = List.of();
      foundSince.clear();
    }
    cluster = next;
    if (!next.site().isPaired()) {
      warnings = List.of();
    }
  }

  /** Reads the other site's profiles, stores what follows from them, and returns the version. */
  public Stored receive(ClusterStore keys, ConfigurationStore store)
      throws Failure, InterruptedException {
    // In this order, an agent that is slow can't replace a later version by an earlier one.
    Stored stored = store.current();
    List<SiteProfile> fresh = fetch();
    if (!fresh.isEmpty()) {
      try {
        boolean forged = !files.secrets().isGenuine(shared(stored));
        Stored base = forged ? store.committed() : stored;
        // Without any version, the block that the clone has brought along would stay.
        boolean due = forged || (stored.revision() == 0 && files.hasBlock());
        for (SiteProfile there : fresh) {
          act(base, due, there, keys, store);
        }
        stored = store.current();
      } catch (IOException | OperationException e) {
        // The server has no database at the moment, and a later round makes up for it.
      }
    }
    host.remote().setShared(shared(stored));
    return stored;
  }

  private static RemoteSite.Shared shared(Stored stored) {
    return new RemoteSite.Shared(stored.version(), stored.seal());
  }

  /**
   * @param due whether to store the primary's version even if it changes nothing
   */
  private void act(
      Stored stored, boolean due, SiteProfile there, ClusterStore keys, ConfigurationStore store)
      throws Failure, IOException, OperationException {
    SharedConfiguration own = stored.version();
    SiteComparison pair = new SiteComparison(profile(own, false, "", InForce.UNKNOWN), there);
    SharedConfiguration offered = there.common();
    if (!writes() && offered != null && pair.takes()) {
      if (due || !offered.equals(own.common())) {
        SharedConfiguration next =
            own.withCommonOf(offered).as(stored.nextNumber(), System.currentTimeMillis(), AUTHOR);
        if (store.receive(stored, next, files.secrets().seal(next))) {
          host.log().info("received version " + next.number() + " of the shared configuration");
        }
      }
    } else if (pair.here().union() == Union.POSSIBLE
        && there.union() == Union.UNITED
        && pair.joins(earlier(store))
        && keys.write(
            SiteUnion.addTo(
                Update.NONE.ifUnchanged(cluster, Key.SITE, Key.UNITED),
                cluster.site().pairing()))) {
      host.log().info("the two sites now have one configuration");
    }
  }

  private List<SharedConfiguration> earlier(ConfigurationStore store) throws Failure {
    List<SharedConfiguration> all = new ArrayList<>();
    if (writes()) {
      all.add(SharedConfiguration.NONE);
      store.history().forEach(each -> all.add(each.common()));
    }
    return all;
  }

  /** Returns the profiles that count at this moment, and remembers them. */
  public List<SiteProfile> fetch() throws InterruptedException {
    List<SiteProfile> found = new ArrayList<>();
    List<SiteReply.Answer> sources = sources();
    texts.keySet().retainAll(sources.stream().map(SiteReply.Answer::address).toList());
    for (SiteReply.Answer answer : sources) {
      Address server = answer.address();
      Optional<String> text = link.read(server, SiteProfile.FILE, texts.getOrDefault(server, ""));
      text.ifPresent(each -> texts.put(server, each));
      text.flatMap(each -> SiteProfile.of(answer, each)).ifPresent(found::add);
    }
    if (writes() || !found.isEmpty() || cluster.hasFormerDatabase(host.settings().node())) {
      remote = found;
    }
    return found;
  }

  /** A site that holds a drill goes on receiving, because it may have to take over. */
  private boolean writes() {
    return cluster.site().state().writes();
  }

  /** The primary asks all following servers. These ask the latest primary of their database. */
  private List<SiteReply.Answer> sources() {
    if (writes()) {
      return token() == 0 ? List.of() : answers();
    }
    return answers().stream()
        .filter(each -> each.report().site().equals(cluster.otherSite().state()))
        .filter(each -> !cluster.hasFormerDatabase(host.settings().node()))
        .max(Comparator.comparingLong(each -> each.wal().end().timeline()))
        .stream()
        .toList();
  }

  private List<SiteReply.Answer> answers() {
    String system;
    try {
      system = cluster.site().isPaired() ? DataDirectory.system(host.data().path()) : "";
    } catch (IOException e) {
      return List.of();
    }
    return cluster.otherSite().servers().values().stream()
        .flatMap(address -> host.remote().answerOf(address).stream())
        .filter(each -> each.report().system().equals(system) && SiteProfile.counts(each, writes()))
        .toList();
  }

  private long token() {
    return writes() && cluster.holder().equals(host.settings().node())
        ? cluster.get(Key.PRIMARY).revision()
        : 0;
  }

  /**
   * What a round has made of the site's version.
   *
   * @param inFiles whether the server has applied it
   * @param failure why it has not, if that has lasted; otherwise empty
   */
  public record Progress(SharedConfiguration version, boolean inFiles, String failure) {
    /** That of a server with shared_configuration = off. */
    public static final Progress NONE = new Progress(SharedConfiguration.NONE, false, "");
  }

  /** Ends a round: writes the server's profile, and updates the {@link #warnings}. */
  public void publish(ClusterStore keys, Progress progress, @Nullable BackupPolicy policy)
      throws Failure {
    AgentReport self = cluster.member(host.settings().node());
    if (!cluster.site().isPaired() || self == null || !Files.exists(host.socket())) {
      settle(List.of());
      return;
    }
    // A drill changes settings on purpose, from its trial until the server has lost its data.
    boolean follows =
        cluster.site().state().follows()
            && !cluster.site().isOfDrill(self.timeline())
            && self.traits().drillShift() == 0;
    Map<String, String> running =
        follows || writes()
            ? keys.settings(List.of(self)).getOrDefault(self.name(), Map.of())
            : Map.of();
    List<Problem> found = new ArrayList<>();
    try {
      SiteProfile own =
          profile(
              // An earlier version would undo a change that the other site has made and applied.
              writes() && !progress.inFiles() ? null : progress.version(),
              policy != null,
              progress.failure(),
              running.isEmpty()
                  ? InForce.UNKNOWN
                  : InForce.read(
                      host.data().path(),
                      running,
                      EffectiveConfiguration.of(cluster, self.name()),
                      self.pendingRestart(),
                      self.mayLead(),
                      host.settings().replicationUser(),
                      progress.version()));
      write(own.encode());
      Predicate<String> accepts = self.agent().inventory()::accepts;
      if (follows) {
        remote.forEach(
            there -> found.addAll(new SiteComparison(own, there).atFollowingSite(accepts)));
      } else if (writes()) {
        remote.stream()
            .flatMap(there -> new SiteComparison(own, there).atWritingSite(accepts).stream())
            .limit(1)
            .forEach(found::add);
      }
    } catch (IOException e) {
      found.add(
          Problem.taskFailed(
              "show the other site this server's configuration", OperationException.of(e).text()));
    }
    if (follows && policy != null && !running.isEmpty()) {
      whyNoArchiving(policy, running, ServerConfiguration.ofData(host.data().path()))
          .ifPresent(found::add);
    }
    settle(found);
  }

  private SiteProfile profile(
      @Nullable SharedConfiguration version, boolean backups, String failure, InForce inForce) {
    boolean obeys = host.settings().sharedConfiguration();
    return new SiteProfile(
        cluster.site().pairing().id(),
        host.settings().node(),
        token(),
        !obeys ? Union.IMPOSSIBLE : SiteUnion.exists(cluster) ? Union.UNITED : Union.POSSIBLE,
        version == null ? null : version.common(),
        version != null && version.number() == 0,
        backups,
        failure,
        inForce);
  }

  private void write(String text) throws IOException {
    Path file = host.data().file(SiteProfile.FILE);
    if (!Disk.read(file).equals(text)) {
      if (!Files.isDirectory(Disk.parent(file))) {
        Files.createDirectory(Disk.parent(file));
      }
      Disk.replace(file, text);
    }
  }

  /**
   * @param running the settings of the running server that are not the defaults
   */
  static Optional<Problem> whyNoArchiving(
      BackupPolicy policy, Map<String, String> running, ServerConfiguration files) {
    String cause;
    String hint = "remove what overrides it on this server, and repeat rale-pg backup enable here";
    if (!List.of(ArchiveCommand.shared(files.unescaped("archive_command")).split(" "))
        .containsAll(policy.options())) {
      cause = "archive_command does not name this site's repository";
    } else if (!running.containsKey("archive_mode")) {
      cause = "archive_mode is off";
      if (files.value("archive_mode").matches("on|always")) {
        hint = "run rale-pg restart --all here";
      }
    } else {
      return Optional.empty();
    }
    return Optional.of(
        Problem.of(
            ProblemCode.ARCHIVE_UNUSABLE,
            "this server would not archive WAL after a promotion, because " + cause,
            hint));
  }

  /** A failure has lasted before it is passed on, so it need not wait again. */
  private void settle(List<Problem> found) {
    long now = Uptime.now();
    foundSince.keySet().retainAll(found.stream().map(Problem::code).toList());
    found.forEach(each -> foundSince.putIfAbsent(each.code(), now));
    List<Problem> lasting =
        found.stream()
            .filter(each ->
                each.code() == ProblemCode.SHARED_CONFIGURATION_NOT_APPLIED
                    || now - foundSince.getOrDefault(each.code(), now) >= SETTLE_MS)
            .toList();
    lasting.stream()
        .filter(each -> !warnings.contains(each))
        .forEach(each -> host.log().warn(each.text()));
    warnings = lasting;
  }
}
