package org.rale.ralectrl.commands;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The list of all commands. It creates only the command that was asked for; help creates them all.
 */
public final class Catalog {
  /** In the order in which help lists them. */
  public static final List<String> NAMES =
      List.of(
          "PUT",
          "GET",
          "CAS",
          "DELETE",
          "KEYS",
          "IMPORT",
          "WATCH",
          "WAIT",
          "TXN",
          "BATCH",
          "LEASE",
          "LOCK",
          "STATUS",
          "LIST",
          "PING",
          "DOCTOR",
          "INIT",
          "TOKEN",
          "JOIN",
          "MOVE",
          "ROTATE",
          "ADD",
          "REMOVE",
          "TRANSFER",
          "LEADER",
          "WATCH-LEADER",
          "START",
          "STOP",
          "USER",
          "ROLE",
          "BACKUP",
          "BENCH",
          "DB",
          "HELP");

  private Catalog() {}

  /**
   * Creates the command with this name, in any case; null if there is none. SET is another
   * documented name of PUT.
   */
  // A switch rather than a map of constructors: each constructor reference takes time to create,
  // and only one is needed.
  public static @Nullable Subcommand find(String name) {
    return switch (name.toUpperCase(Locale.ROOT)) {
      case "PUT", "SET" -> new PutCommand();
      case "GET" -> new GetCommand();
      case "CAS" -> new CasCommand();
      case "DELETE" -> new DeleteCommand();
      case "KEYS" -> new KeysCommand();
      case "IMPORT" -> new ImportCommand();
      case "WATCH" -> new WatchCommand();
      case "WAIT" -> new WaitCommand();
      case "TXN" -> new TxnCommand();
      case "BATCH" -> new BatchCommand();
      case "LEASE" -> new LeaseCommand();
      case "LOCK" -> new LockCommand();
      case "STATUS" -> new StatusCommand();
      case "LIST" -> new ListCommand();
      case "PING" -> new PingCommand();
      case "DOCTOR" -> new DoctorCommand();
      case "INIT" -> new InitCommand();
      case "TOKEN" -> new TokenCommand();
      case "JOIN" -> new JoinCommand();
      case "MOVE" -> new MoveCommand();
      case "ROTATE" -> new RotateCommand();
      case "ADD" -> new AddCommand();
      case "REMOVE" -> new RemoveCommand();
      case "TRANSFER" -> new TransferCommand();
      case "LEADER" -> new LeaderCommand();
      case "WATCH-LEADER" -> new WatchLeaderCommand();
      case "START" -> new StartCommand();
      case "STOP" -> new StopCommand();
      case "USER" -> new UserCommand();
      case "ROLE" -> new RoleCommand();
      case "BACKUP" -> new BackupCommand();
      case "BENCH" -> new BenchCommand();
      case "DB" -> new DbCommand();
      case "HELP" -> new HelpCommand();
      case "_TRY-JAVA" -> new TryJavaCommand();
      default -> null;
    };
  }

  /** Returns all names in alphabetical order, for messages. */
  public static String names() {
    return String.join(", ", NAMES.stream().sorted().toList());
  }
}
