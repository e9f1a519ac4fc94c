package org.rale.raled.postgres;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Incident;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.diagnosis.Diagnosis;

/**
 * A PostgreSQL cluster, as its agents describe it in the store. The verdicts are those of {@code
 * rale-pg check}.
 *
 * @param chosen the server that holds the leader lock, or empty. It may not be primary yet
 * @param paused whether an operator has paused failover
 * @param servers by name. Those that are gone have taken their keys with them
 * @param leftOut how many more servers there are
 * @param missing the servers that belong to the cluster, but whose agents don't run. Patroni keeps
 *     no record of them
 * @param timeline that of the primary, or of the last one; -1 if it is not known
 * @param history the latest promotions, oldest first
 * @param incidents those that rale-pg has recorded, oldest first
 * @param state the keys of rale-pg; empty for Patroni
 */
public record PostgresCluster(
    Agent agent,
    String name,
    String chosen,
    boolean paused,
    List<Server> servers,
    int leftOut,
    List<String> missing,
    long timeline,
    List<PrimaryChange> history,
    List<Incident> incidents,
    Diagnosis diagnosis,
    ClusterState state) {
  public static final long UNKNOWN = -1;

  /** The program that looks after PostgreSQL. */
  public enum Agent {
    RALE_PG("rale-pg"),
    PATRONI("Patroni");

    public final String title;

    Agent(String title) {
      this.title = title;
    }
  }

  /**
   * A PostgreSQL server. Figures are -1 if they are not known.
   *
   * @param version PostgreSQL's, such as "17.2"; empty if it is not known
   * @param primary whether it runs as the primary, even if it does not answer at the moment
   * @param well whether it fills its role: takes writes, or follows the primary
   * @param state in the words of its agent. It is shown if the server is not well
   * @param synchronous whether the primary's commits wait for it
   * @param candidate whether it is a standby that could take over
   * @param delayed whether it is a standby whose lag is intended
   * @param lagBytes how much WAL it has not replayed
   * @param lagSeconds for how long
   * @param notes what is worth knowing but not a problem, such as a pending restart
   */
  public record Server(
      String name,
      String address,
      String version,
      boolean primary,
      boolean well,
      String state,
      boolean synchronous,
      boolean candidate,
      boolean delayed,
      long lagBytes,
      long lagSeconds,
      List<String> notes) {
    public Server {
      notes = List.copyOf(notes);
    }
  }

  public PostgresCluster {
    servers = List.copyOf(servers);
    missing = List.copyOf(missing);
    incidents = List.copyOf(incidents);
    history =
        List.copyOf(
            history.subList(Math.max(0, history.size() - PrimaryChange.KEPT), history.size()));
  }

  public Optional<Server> primary() {
    return servers.stream().filter(Server::primary).findFirst();
  }

  /** Returns the names of its servers, including those that only the history mentions. */
  public List<String> names() {
    return Stream.of(
            servers.stream().map(Server::name),
            missing.stream(),
            history.stream().flatMap(each -> Stream.of(each.from(), each.to())),
            incidents.stream().map(Incident::server))
        .flatMap(names -> names)
        .toList();
  }

  /** Returns whether there is a primary that answers its agent. */
  public boolean hasPrimary() {
    return primary().filter(Server::well).isPresent();
  }

  /** Returns whether it follows another site, and so is not meant to have a primary. */
  public boolean follows() {
    return diagnosis.site().own().follows();
  }

  /** Returns the number of standbys that could take over. */
  public long candidates() {
    return servers.stream().filter(Server::candidate).count();
  }

  /** Returns the promotion that began the current timeline, if an agent has recorded it. */
  public Optional<PrimaryChange> lastPromotion() {
    // An upgraded database may have begun its first timeline without a promotion.
    return history.stream()
        .reduce((_, later) -> later)
        .filter(last -> last.timeline() >= timeline)
        .filter(last ->
            incidents.stream()
                // The timelines may prove the order, whatever the clocks said.
                .filter(each -> last.timeline() != timeline || each.timeline() >= timeline)
                .noneMatch(
                    each -> each.cause().replacesDatabase() && each.endMs() > last.epochMs()));
  }
}
