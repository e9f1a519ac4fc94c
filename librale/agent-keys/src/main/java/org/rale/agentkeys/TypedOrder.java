package org.rale.agentkeys;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.rale.agentkeys.TypedReply.ExpiryPlan;
import org.rale.agentkeys.TypedReply.Nothing;
import org.rale.agentkeys.TypedReply.PreparedRestore;
import org.rale.agentkeys.TypedReply.Rehearsal;
import org.rale.agentkeys.TypedReply.RepositoryCheck;
import org.rale.agentkeys.TypedReply.RestoreCheck;
import org.rale.agentkeys.TypedReply.StanzaCheck;
import org.rale.agentkeys.TypedReply.TakenBackup;
import org.rale.agentkeys.TypedReply.Verification;
import org.rale.bytes.MalformedException;

/** The task of an {@link Order} with its arguments. Only this type knows how those are stored. */
public sealed interface TypedOrder {
  Order toOrder(String id, List<String> servers);

  /**
   * An order whose reply a command reads.
   *
   * @param <R> the type of that reply
   */
  sealed interface WithReply<R> extends TypedOrder {
    /** Reads the reply of a server that has succeeded. */
    R read(Order.Reply reply, String server) throws MalformedException;
  }

  record CheckRepository(BackupPolicy policy) implements WithReply<RepositoryCheck> {
    @Override
    public Order toOrder(String id, List<String> servers) {
      return new Order(id, Order.Task.CHECK_REPOSITORY, servers, Map.of("policy", policy.encode()));
    }

    @Override
    public RepositoryCheck read(Order.Reply reply, String server) {
      return RepositoryCheck.read(reply);
    }
  }

  record CreateStanza(BackupPolicy policy) implements TypedOrder {
    @Override
    public Order toOrder(String id, List<String> servers) {
      return new Order(id, Order.Task.CREATE_STANZA, servers, Map.of("policy", policy.encode()));
    }
  }

  record CheckStanza(BackupPolicy policy) implements WithReply<StanzaCheck> {
    @Override
    public Order toOrder(String id, List<String> servers) {
      return new Order(id, Order.Task.CHECK_STANZA, servers, Map.of("policy", policy.encode()));
    }

    @Override
    public StanzaCheck read(Order.Reply reply, String server) {
      return StanzaCheck.read(reply);
    }
  }

  /** Asks which backups would be deleted. */
  record PlanExpiry(BackupPolicy policy, After after) implements WithReply<ExpiryPlan> {
    /** The names are stored. */
    public enum After {
      NO_BACKUP,
      NEXT_BACKUP,
      FULL_BACKUP,
      /** The full backup that is its way back, and then the next one. */
      RESTORE_IN_PLACE,
      /** The first backup of the new version. */
      UPGRADE,
      /** Likewise, after a differential one as the way back. */
      UPGRADE_IN_PLACE
    }

    @Override
    public Order toOrder(String id, List<String> servers) {
      return new Order(
          id,
          Order.Task.CHECK_REPOSITORY,
          servers,
          Map.of("policy", policy.encode(), "expiry-after", Text.word(after)));
    }

    @Override
    public ExpiryPlan read(Order.Reply reply, String server) {
      return ExpiryPlan.read(reply);
    }
  }

  record ExpireBackups(BackupPolicy policy) implements TypedOrder {
    @Override
    public Order toOrder(String id, List<String> servers) {
      return new Order(id, Order.Task.EXPIRE_BACKUPS, servers, Map.of("policy", policy.encode()));
    }
  }

  /** Has the primary archive its latest commits now, instead of within archive_timeout. */
  record ArchiveWal(BackupPolicy policy) implements TypedOrder {
    @Override
    public Order toOrder(String id, List<String> servers) {
      return new Order(id, Order.Task.ARCHIVE_WAL, servers, Map.of("policy", policy.encode()));
    }
  }

  record TakeBackup(BackupPolicy policy, boolean full) implements WithReply<TakenBackup> {
    @Override
    public Order toOrder(String id, List<String> servers) {
      return new Order(
          id,
          Order.Task.TAKE_BACKUP,
          servers,
          Map.of("policy", policy.encode(), "full", Boolean.toString(full)));
    }

    @Override
    public TakenBackup read(Order.Reply reply, String server) {
      return TakenBackup.read(reply);
    }
  }

  /**
   * @param label empty for the latest backup
   */
  record VerifyBackup(BackupPolicy policy, String label, boolean dryRun)
      implements WithReply<Verification> {
    @Override
    public Order toOrder(String id, List<String> servers) {
      return new Order(
          id,
          Order.Task.VERIFY_BACKUP,
          servers,
          Map.of("policy", policy.encode(), "backup", label, "dry-run", Boolean.toString(dryRun)));
    }

    @Override
    public Verification read(Order.Reply reply, String server) {
      return Verification.read(reply);
    }
  }

  /**
   * The terms on which a restore may overwrite the database.
   *
   * @param archive the repository that must have all present commits by then; empty if the plan has
   *     promised none
   * @param alone whether no standby could take over, so that only the repository can bring them
   *     back
   */
  record InPlace(Optional<BackupPolicy> archive, boolean alone) {}

  /** How the stanza of a restore was chosen. The names are stored. */
  enum Source {
    /** The stanza of the cluster's policy. */
    STORED,
    /** Another stanza, which the administrator has named. */
    NAMED,
    /** Another stanza, which has the cluster's name. */
    GUESSED
  }

  /**
   * @param leader the server that is to make the cutover
   * @param time empty for the end of the archive
   * @param timeline 0 leaves the choice to the agent
   * @param label of the backup; empty leaves that choice to the agent too
   * @param force accepts a result in which a database does not open
   */
  record CheckRestore(
      String leader,
      BackupPolicy policy,
      Optional<Instant> time,
      long timeline,
      String label,
      boolean keepSettings,
      boolean force,
      Optional<InPlace> inPlace,
      Source source)
      implements WithReply<RestoreCheck> {
    @Override
    public Order toOrder(String id, List<String> servers) {
      Map<String, String> arguments =
          new TreeMap<>(Map.of("leader", leader, "policy", policy.encode()));
      arguments.put("timeline", Long.toString(timeline));
      arguments.put("keep-settings", Boolean.toString(keepSettings));
      if (!label.isEmpty()) {
        arguments.put("backup", label);
      }
      if (force) {
        arguments.put("force", "true");
      }
      if (source != Source.STORED) {
        arguments.put("source", Text.word(source));
      }
      inPlace.ifPresent(terms ->
          arguments.putAll(
              Map.of(
                  "in-place",
                  "true",
                  "archive",
                  encode(terms.archive()),
                  "alone",
                  Boolean.toString(terms.alone()))));
      time.ifPresent(at -> arguments.put("micros", Long.toString(toMicros(at))));
      return new Order(id, Order.Task.CHECK_RESTORE, servers, arguments);
    }

    public CheckRestore along(long chosen) {
      return new CheckRestore(
          leader, policy, time, chosen, label, keepSettings, force, inPlace, source);
    }

    /** Drops the promise of {@link InPlace#archive}. */
    public CheckRestore withoutArchive() {
      return new CheckRestore(
          leader,
          policy,
          time,
          timeline,
          label,
          keepSettings,
          force,
          inPlace.map(terms -> new InPlace(Optional.empty(), terms.alone())),
          source);
    }

    @Override
    public RestoreCheck read(Order.Reply reply, String server) throws MalformedException {
      return RestoreCheck.read(reply, server.equals(leader));
    }
  }

  /**
   * @param reserved the timeline that the restored database begins
   */
  record PrepareRestore(CheckRestore checked, long reserved) implements WithReply<PreparedRestore> {
    @Override
    public Order toOrder(String id, List<String> servers) {
      Map<String, String> arguments = new TreeMap<>(checked.toOrder(id, servers).arguments());
      arguments.put("reserved", Long.toString(reserved));
      return new Order(id, Order.Task.PREPARE_RESTORE, servers, arguments);
    }

    @Override
    public PreparedRestore read(Order.Reply reply, String server) {
      return PreparedRestore.read(reply);
    }
  }

  /**
   * @param to a major version, or the directory of its programs
   */
  record CheckUpgrade(String leader, Optional<BackupPolicy> policy, String to, boolean inPlace)
      implements WithReply<Rehearsal> {
    @Override
    public Order toOrder(String id, List<String> servers) {
      Map<String, String> arguments =
          new TreeMap<>(Map.of("leader", leader, "policy", encode(policy), "to", to));
      if (inPlace) {
        arguments.put("in-place", "true");
      }
      return new Order(id, Order.Task.CHECK_UPGRADE, servers, arguments);
    }

    @Override
    public Rehearsal read(Order.Reply reply, String server) throws MalformedException {
      return Rehearsal.read(reply, server.equals(leader));
    }
  }

  record PrepareUpgrade(CheckUpgrade checked) implements WithReply<Nothing> {
    @Override
    public Order toOrder(String id, List<String> servers) {
      return new Order(
          id, Order.Task.PREPARE_UPGRADE, servers, checked.toOrder(id, servers).arguments());
    }

    @Override
    public Nothing read(Order.Reply reply, String server) {
      return new Nothing();
    }
  }

  /** Ends with a backup if there is a policy. */
  record FinishUpgrade(Optional<BackupPolicy> policy) implements WithReply<Optional<TakenBackup>> {
    @Override
    public Order toOrder(String id, List<String> servers) {
      return new Order(id, Order.Task.FINISH_UPGRADE, servers, Map.of("policy", encode(policy)));
    }

    @Override
    public Optional<TakenBackup> read(Order.Reply reply, String server) {
      return Optional.of(TakenBackup.read(reply)).filter(taken -> !taken.label().isEmpty());
    }
  }

  /**
   * An optional argument may be missing, but a value that can't be read never stands for its
   * default.
   */
  static TypedOrder decode(Order order) throws MalformedException {
    return switch (order.task()) {
      case CHECK_REPOSITORY ->
          order.arguments().containsKey("expiry-after")
              ? planExpiry(order)
              : new CheckRepository(policy(order));
      case EXPIRE_BACKUPS -> new ExpireBackups(policy(order));
      case ARCHIVE_WAL -> new ArchiveWal(policy(order));
      case CREATE_STANZA -> new CreateStanza(policy(order));
      case CHECK_STANZA -> new CheckStanza(policy(order));
      case TAKE_BACKUP -> new TakeBackup(policy(order), flag(order, "full"));
      case VERIFY_BACKUP ->
          new VerifyBackup(policy(order), order.argument("backup"), flag(order, "dry-run"));
      case CHECK_RESTORE -> restore(order);
      case PREPARE_RESTORE -> new PrepareRestore(restore(order), number(order, "reserved", 1));
      case CHECK_UPGRADE -> upgrade(order);
      case PREPARE_UPGRADE -> new PrepareUpgrade(upgrade(order));
      case FINISH_UPGRADE -> new FinishUpgrade(optionalPolicy(order, "policy"));
      case UNKNOWN -> throw new MalformedException("unknown task");
    };
  }

  private static PlanExpiry planExpiry(Order order) throws MalformedException {
    for (PlanExpiry.After after : PlanExpiry.After.values()) {
      if (Text.word(after).equals(order.argument("expiry-after"))) {
        return new PlanExpiry(policy(order), after);
      }
    }
    throw invalid("expiry-after");
  }

  private static CheckRestore restore(Order order) throws MalformedException {
    Optional<Instant> time =
        order.arguments().containsKey("micros")
            ? Optional.of(fromMicros(number(order, "micros", 0)))
            : Optional.empty();
    long timeline = order.arguments().containsKey("timeline") ? number(order, "timeline", 0) : 0;
    return new CheckRestore(
        text(order, "leader", Text::isName),
        policy(order),
        time,
        timeline,
        order.argument("backup"),
        flag(order, "keep-settings"),
        flag(order, "force"),
        flag(order, "in-place")
            ? Optional.of(new InPlace(optionalPolicy(order, "archive"), flag(order, "alone")))
            : Optional.empty(),
        source(order));
  }

  private static Source source(Order order) throws MalformedException {
    return order.arguments().containsKey("source")
        ? Text.constant(text(order, "source", word -> word.matches("named|guessed")), Source.NAMED)
        : Source.STORED;
  }

  private static long toMicros(Instant time) {
    return time.getEpochSecond() * 1_000_000 + time.getNano() / 1000;
  }

  private static Instant fromMicros(long micros) {
    return Instant.ofEpochSecond(micros / 1_000_000, micros % 1_000_000 * 1000);
  }

  private static CheckUpgrade upgrade(Order order) throws MalformedException {
    return new CheckUpgrade(
        text(order, "leader", Text::isName),
        optionalPolicy(order, "policy"),
        text(order, "to", to -> Text.number(to) > 0 || BackupPolicy.isValidPath(to)),
        flag(order, "in-place"));
  }

  private static BackupPolicy policy(Order order) throws MalformedException {
    return optionalPolicy(order, "policy").orElseThrow(() -> invalid("policy"));
  }

  private static Optional<BackupPolicy> optionalPolicy(Order order, String name)
      throws MalformedException {
    BackupPolicy policy = BackupPolicy.parse(order.argument(name));
    if (policy == null && !order.argument(name).isEmpty()) {
      throw invalid(name);
    }
    return Optional.ofNullable(policy);
  }

  private static String encode(Optional<BackupPolicy> policy) {
    return policy.map(BackupPolicy::encode).orElse("");
  }

  private static boolean flag(Order order, String name) throws MalformedException {
    return order.arguments().containsKey(name)
        && text(order, name, value -> value.matches("true|false")).equals("true");
  }

  private static long number(Order order, String name, long least) throws MalformedException {
    return Text.number(text(order, name, value -> Text.number(value) >= least));
  }

  private static String text(Order order, String name, Predicate<String> valid)
      throws MalformedException {
    if (!valid.test(order.argument(name))) {
      throw invalid(name);
    }
    return order.argument(name);
  }

  private static MalformedException invalid(String name) {
    return new MalformedException("invalid value for " + name);
  }
}
