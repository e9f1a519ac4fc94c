package org.rale.pg.site;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Site;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.site.SiteDirectory.Password;

/**
 * Carries out {@link Action.AskSite} and {@link Action.PublishSite} in the background. It is
 * thread-safe, and does nothing until it is asked to.
 */
public final class SiteWork {

  private final Host host;
  private final Executor background;
  private final Consumer<AgentInput> inputs;
  private final Supplier<ClusterState> cluster;
  private final SiteDirectory directory;
  private final SitePassword password;
  private final Path report;
  private final DrillPeers peers;
  private final Map<Address, Link> links = new HashMap<>();

  /** A report that was made before a start must not be served after it. */
  private final AtomicLong starts = new AtomicLong();

  private final Object reportLock = new Object();

  private record Link(Password password, Pairing pairing, Address own, SiteLink session) {}

  public SiteWork(
      Host host, Executor background, Consumer<AgentInput> inputs, Supplier<ClusterState> cluster) {
    this.host = host;
    this.background = background;
    this.inputs = inputs;
    this.cluster = cluster;
    directory = new SiteDirectory(host.settings().dataDirectory());
    password = new SitePassword(host, directory);
    report = host.data().file(DataDirectory.SITE_REPORT);
    peers = new DrillPeers(host.settings().node(), background);
  }

  /** Returns the keeper of the sites' role for one run of PostgreSQL. */
  public SiteLogin newRole() {
    return new SiteLogin(host, password, this::called);
  }

  private void called(Map<String, Address> servers) {
    if (!servers.equals(host.remote().callers())) {
      host.remote().setCallers(servers);
      inputs.accept(new AgentInput.SiteCalled(servers));
    }
  }

  /** See {@link Action.AskSite}. */
  public void ask(Address server) {
    background.execute(() -> {
      password.get().ifPresent(known -> peers.step(cluster.get(), known.text()));
      SiteReply reply = replyOf(server);
      host.remote().replied(reply);
      inputs.accept(new AgentInput.SiteReplied(reply));
    });
  }

  /** Does {@link SiteLink#read} in the session in which the rules have that server asked. */
  public Optional<String> read(Address server, String path, String known)
      throws InterruptedException {
    Link link;
    synchronized (this) {
      link = links.get(server);
    }
    return link == null ? Optional.empty() : link.session().read(path, known);
  }

  private SiteReply replyOf(Address server) {
    Site site = latest();
    // A needless silence would let a site that boots elect a primary (P-20).
    if (password.verifier(site.pairing().salt()).isEmpty()) {
      password.refresh(site, cluster.get().system());
    }
    return password
        .get()
        .map(known -> link(server, known, site.pairing().opposite()).ask())
        .orElse(new SiteReply.Silence(server, "this server has no password for it yet"));
  }

  /** The first question about a new pairing comes before the mark has it. */
  private Site latest() {
    Site stored = cluster.get().site();
    Site marked = host.remote().own();
    return stored.isNewerThan(marked) ? stored : marked;
  }

  private synchronized SiteLink link(Address server, Password known, Pairing pairing) {
    Link link = links.get(server);
    // The other site learns a drill's port from the name of a new session.
    Address own = host.address();
    if (link == null
        || !link.password().equals(known)
        || !link.pairing().equals(pairing)
        || !link.own().equals(own)) {
      if (link != null) {
        link.session().close();
      }
      String node = host.settings().node();
      link = new Link(known, pairing, own, new SiteLink(server, known.text(), pairing, node, own));
      links.put(server, link);
    }
    return link.session();
  }

  private synchronized void closeNeedlessLinks() {
    Map.copyOf(links)
        .forEach((server, link) -> {
          if (!host.remote().has(server) && !cluster.get().otherSite().has(server)) {
            links.remove(server);
            link.session().close();
          }
        });
  }

  /** See {@link Action.PublishSite}. */
  public void publish(SiteMark mark, @Nullable ServerReport next) {
    host.remote().setMark(mark);
    long start = starts.get();
    background.execute(() -> {
      // The rules may have a server follow as soon as they have the result.
      password.refresh(latest(), cluster.get().system());
      closeNeedlessLinks();
      String error = "";
      try {
        directory.writeMark(mark);
        replaceReport(next, start);
      } catch (IOException e) {
        error = OperationException.of(e).text();
      }
      inputs.accept(new AgentInput.SitePublished(error));
    });
  }

  /**
   * Replaces the file with the report. That needs no sync, because PostgreSQL does not outlive the
   * machine.
   */
  private void replaceReport(@Nullable ServerReport next, long start) throws IOException {
    synchronized (reportLock) {
      // The file would make an empty directory look like somebody else's.
      long postmaster = Disk.readNumber(host.data().file("postmaster.pid"));
      if (next == null
          || start != starts.get()
          || !Processes.isPostgres(postmaster, host.data().path())) {
        Files.deleteIfExists(report);
        return;
      }
      Path partial = Disk.temporary(report);
      try {
        Files.writeString(partial, next.encode());
        Files.move(partial, report, StandardCopyOption.ATOMIC_MOVE);
      } catch (IOException e) {
        Files.deleteIfExists(partial);
        throw Disk.naming(report, e);
      }
    }
  }

  /** Removes the report of the last run of PostgreSQL, or one that a copy has brought along. */
  public void prepareStart() throws IOException {
    synchronized (reportLock) {
      starts.incrementAndGet();
      Files.deleteIfExists(report);
    }
  }
}
