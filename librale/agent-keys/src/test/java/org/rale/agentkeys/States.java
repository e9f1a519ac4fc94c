package org.rale.agentkeys;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Makes states from the text of their keys. */
public final class States {
  public static final String PRIMARY =
      "node/pg1=conn=db1:5432 state=primary tl=2 lsn=50331648 streaming=0";
  public static final String STANDBY =
      "node/pg2=conn=db2:5432 state=replica tl=2 lsn=50331648 streaming=1 replay=50331000 lag=0";

  private States() {}

  /**
   * @param keys each {@code PATH=VALUE}, or {@code PATH} to remove that key. All have revision 7
   */
  public static ClusterState of(String... keys) {
    Map<String, StoredValue> entries = new HashMap<>();
    for (String key : keys) {
      String[] parts = key.split("=", 2);
      entries.compute(
          parts[0], (path, old) -> parts.length == 1 ? null : StoredValue.read(path, 7, parts[1]));
    }
    return new ClusterState(entries, null);
  }

  /** Returns a primary and its synchronous standby, with these changes. */
  public static ClusterState healthy(String... changes) {
    Stream<String> keys =
        Stream.of("primary=pg1 i 3", "sync=pg1 pg2", "position=2 50331648", PRIMARY, STANDBY);
    return of(Stream.concat(keys, Stream.of(changes)).toArray(String[]::new));
  }

  /** Returns a healthy cluster after this update. */
  public static ClusterState after(Update update) {
    return healthy(
        update.changes().stream()
            .map(each -> each.path() + (each.value() == null ? "" : "=" + each.value()))
            .toArray(String[]::new));
  }

  /** Returns the value of {@code detail/node/NAME} for an agent that reports only this. */
  public static String details(Inventory inventory) {
    return Details.encode(new AgentStatus("any", null, List.of(), null, -1, inventory));
  }

  /** Returns the key with the details of an agent that waits for this. */
  public static String says(String server, Problem problem) {
    return "detail/node/"
        + server
        + "="
        + Details.encode(new AgentStatus("any", problem, List.of()));
  }

  /** Returns the key with the details of an agent that has this warning. */
  public static String warns(String server, Problem warning) {
    return "detail/node/"
        + server
        + "="
        + Details.encode(new AgentStatus("any", null, List.of(warning)));
  }

  /** Returns the update by which the primary reports this status. */
  public static Update report(AgentStatus status) {
    return Update.NONE.put(AgentReport.parse("pg1", PRIMARY.split("=", 2)[1], "", status), 0);
  }
}
