package org.rale.agentkeys;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.agentkeys.diagnosis.Causes;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.bytes.MalformedException;
import org.rale.protocol.MessageWord;

/**
 * What rale-pg keeps in the store. The input is read both as one value and as a cluster, with a
 * path and its value on each line. Whatever is accepted must survive a round trip, and every
 * cluster must have a diagnosis.
 */
final class StoredValuesFuzzTest {
  private static final String POLICY =
      "version=1 location=directory path=/b stanza=main at=02:30 keep=2";
  private static final String STATUS =
      """
      {"version":1,"state":"leader/primary","unarchived_seconds":9,"failover_seconds":10,\
      "progress":{"task":"restore","done":1,"total":2},"inventory":{"postgres":170002,\
      "physical_slots":["p"],"logical_slots":["l"],"slot_positions":{"p":5,"l":6},\
      "slot_clients":["stalled 85"],\
      "failover_slots":["l"],"invalid_slots":[],"settings":{"ttl":"10","maximum_lag":"1"}},\
      "warnings":[{"code":"task_failed","severity":"warning","message":"m","hint":"h"}]}\
      """;
  private static final String CLUSTER =
      """
      primary a 1
      system 7
      timeline 2
      position 2 90
      sync a b term=1
      last-backup 1700000000
      server/c conn=c:5432 tl=2 acknowledged=80 zone=z
      node/a id=1 conn=a:5432 state=primary tl=2 lsn=90
      node/b id=2 conn=b:5432 state=replica tl=2 lsn=90 streaming=1 replay=80 slots=p logical=1
      """;

  static Stream<byte[]> seeds() {
    Map<String, String> arguments =
        new TreeMap<>(
            Text.fields(
                "leader=a to=17 micros=1700000000000001 timeline=2 reserved=3 in-place=true"));
    arguments.put("policy", POLICY);
    return Stream.concat(
            Stream.of(Order.Task.values())
                .map(task -> new Order("o", task, List.of("a"), arguments).encode()),
            Stream.of(
                POLICY,
                STATUS,
                CLUSTER + "detail/node/a " + STATUS + "\ndetail/node/b " + STATUS,
                "version=1 names=db.example,192.0.2.1,2001:db8::1",
                "former-timelines 98\nhistory/0 at=5 tl=2 from=a to=b outage=9 code=switchover",
                "archive-backlog version=1 tl=4 begin=8 keep=0 lacks=10-20,30-",
                "cutover version=1 id=o kind=restore phase=stopping node=a method=in_place"
                    + " reason=x~y",
                "incidents version=1 count=3 kind=outage at=5 ms=9 server=a tl=2 code=restart"
                    + " cause=x",
                new Order(
                        "o",
                        Order.Task.CHECK_REPOSITORY,
                        List.of(),
                        Map.of("policy", POLICY, "expiry-after", "full_backup"))
                    .encode(),
                new Order.Reply(4, Order.Reply.State.DONE, "m", Map.of("n", "1"), List.of("w"))
                    .encode(),
                new SharedConfiguration(
                        1,
                        2,
                        "me",
                        Map.of("a.b", "rale-encrypted:00"),
                        List.of("local all all peer"))
                    .encode(),
                """
                {"version":1,"key":"k","shared":1,"pending":[],"changing":["a"],"settings":{"a":\
                {"value":"1","origin":"file"}},"maps":{"paths":["p"],"digest":"d","entries":[]}}\
                """,
                """
                {"version":1,"current":1,"current_error":"","proposal":2,"proposal_error":"e",\
                "pending_restart":["a"],"overrides":["b"],"local_rules":1,"hidden_rules":["h"],\
                "local_values":["name=b value=1 source=alter_system"],"format":2}\
                """))
        .map(text -> text.getBytes(UTF_8));
  }

  @MethodSource("seeds")
  @FuzzTest
  void values(byte[] input) throws Exception {
    String text = new String(input, UTF_8);
    roundTrip(text, BackupPolicy::parse, BackupPolicy::encode);
    roundTrip(text, SharedNames::parse, SharedNames::encode);
    roundTrip(text, Order::parse, Order::encode);
    roundTrip(text, Order.Reply::parse, Order.Reply::encode);
    roundTrip(text, ConfigurationReport::parse, ConfigurationReport::encode);
    roundTrip(text, StoredValuesFuzzTest::configuration, SharedConfiguration::encode);
    roundTrip(text, EffectiveConfiguration::parse, EffectiveConfiguration::encode);
    // The writer omits negative durations, so only what it wrote has to come back unchanged.
    roundTrip(Details.encode(status(text)), StoredValuesFuzzTest::status, Details::encode);
    Order order = Order.parse(text);
    if (order != null) {
      checkArguments(order);
    }
    checkCluster(cluster(text));
  }

  private static <T> void roundTrip(
      String text, Function<String, @Nullable T> parser, Function<T, String> writer) {
    T value = parser.apply(text);
    if (value != null) {
      assertThat(parser.apply(writer.apply(value))).isEqualTo(value);
    }
  }

  private static AgentStatus status(String text) {
    return Details.status(text, new AgentStatus("", null, List.of()));
  }

  private static @Nullable SharedConfiguration configuration(String text) {
    try {
      return SharedConfiguration.parse(text);
    } catch (MalformedException e) {
      assertThat(e.getMessage()).isNotEmpty();
      return null;
    }
  }

  private static void checkArguments(Order order) throws MalformedException {
    TypedOrder typed;
    try {
      typed = TypedOrder.decode(order);
    } catch (MalformedException e) {
      assertThat(e.getMessage()).isNotEmpty();
      return;
    }
    assertThat(TypedOrder.decode(typed.toOrder(order.id(), order.servers()))).isEqualTo(typed);
  }

  private static void checkCluster(ClusterState state) {
    assertThat(Causes.of(state, Diagnosis.of(state).problems(), StoreNodes.UNKNOWN))
        .doesNotContainNull();
    assertThat(PrimaryChange.parse(state.get("history/0").value()).path(state))
        .matches("history/\\d\\d?");
    ArchiveBacklog backlog = ArchiveBacklog.of(state);
    if (backlog != null) {
      assertThat(ArchiveBacklog.of(cluster("archive-backlog " + backlog.encode())))
          .isEqualTo(backlog);
    }
    Cutover cutover = Cutover.of(state);
    if (cutover != null && fits(cutover.reason())) {
      assertThat(Cutover.of(after(cutover.replacing(state)))).isEqualTo(cutover);
    }
    IncidentLog log = IncidentLog.of(state);
    Incident open = log.open();
    if (open != null && fits(open.cause().message())) {
      assertThat(IncidentLog.of(after(log.begin(Update.NONE, open)))).isEqualTo(log);
    }
  }

  /** From 300 characters on, a message may be truncated or marked as such. */
  private static boolean fits(String message) {
    return MessageWord.encode(message).length() < 300;
  }

  private static ClusterState after(Update update) {
    Update.Change change = update.changes().get(0);
    return new ClusterState(
        Map.of(change.path(), new StoredValue(1, requireNonNull(change.value()))), null);
  }

  private static ClusterState cluster(String text) {
    Map<String, StoredValue> entries = new HashMap<>();
    for (String line : text.lines().toList()) {
      String[] parts = line.split(" ", 2);
      entries.put(parts[0], StoredValue.read(parts[0], 1, parts.length < 2 ? "" : parts[1]));
    }
    return new ClusterState(entries, null);
  }
}
