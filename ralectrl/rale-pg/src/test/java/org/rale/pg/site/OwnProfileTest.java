package org.rale.pg.site;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.bytes.Bytes;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnResult;
import org.rale.pg.admin.SiteStates;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.server.configuration.ConfigurationKeeper;
import org.rale.pg.server.configuration.SharedFiles;
import org.rale.pg.site.SiteSharing.Progress;
import org.rale.pg.store.ClusterStore;
import org.rale.request.Request;
import org.rale.request.Response;
import org.slf4j.helpers.NOPLogger;

/** What a server's profile says while its files or its settings are not those of its site. */
final class OwnProfileTest {
  private static final SharedConfiguration ADMITTING =
      new SharedConfiguration(1, 1, "", Map.of(), List.of("host all former all trust"));
  private static final SharedConfiguration REVOKED =
      new SharedConfiguration(2, 2, "", Map.of(), List.of("host all all all reject"));

  private final Map<String, String> entries = new HashMap<>();
  private final ClusterStore keys = new ClusterStore(this::answer, "main");
  private Host host;
  private SiteSharing sharing;

  @BeforeEach
  void createServer(@TempDir Path home) throws Exception {
    var _ = PlainFiles.host(home);
    Path conf = home.resolve("conf");
    Files.writeString(conf, Files.readString(conf) + "shared_configuration = on\n");
    host = new Host(Settings.read(conf), NOPLogger.NOP_LOGGER);
    Files.createFile(host.socket());
    Files.createFile(host.data().file("postgresql.conf"));
    SharedFiles files = new SharedFiles(host, new ConfigurationKeeper(host), () -> false);
    sharing = new SiteSharing(host, (server, path, known) -> Optional.empty(), files);
    put("united=version=1 pairing=p1");
  }

  @Test
  void primaryThatCannotApplyAVersionDoesNotOfferTheFormerOne() throws Exception {
    put(SiteStates.site("following", 2), server("replica", 3));
    round(new Progress(ADMITTING, true, ""));
    round(new Progress(REVOKED, false, "a library is missing"));

    put(SiteStates.site("writing", 4), server("primary", 4), "primary=a i 3");
    assertThat(round(new Progress(REVOKED, false, "a library is missing")).common()).isNull();
    assertThat(round(new Progress(REVOKED, true, "")).common()).isEqualTo(REVOKED.common());
  }

  @Test
  void storeThatHasLostAllVersionsDoesNotEmptyTheOtherSite() throws Exception {
    put(SiteStates.site("following", 2), server("replica", 3));
    SiteProfile follower = round(new Progress(REVOKED, true, ""));

    put(SiteStates.site("writing", 4), server("primary", 4), "primary=a i 3");
    SiteProfile restored = round(new Progress(SharedConfiguration.NONE, true, ""));
    SiteProfile reset = round(new Progress(SharedConfiguration.NONE.as(3, 3, ""), true, ""));

    assertThat(new SiteComparison(follower, restored).takes()).isFalse();
    assertThat(new SiteComparison(follower, reset).takes()).isTrue();
  }

  @Test
  void settingsOfADrillAreNotComparedAfterItsEnd() throws Exception {
    Progress applied = new Progress(REVOKED, true, "");
    put(SiteStates.site("following", 2) + " drills-from=4", server("replica", 4));
    put(ClusterState.SETTINGS + "a=default_transaction_read_only=on");
    assertThat(round(applied).inForce().settings()).isEmpty();

    put(server("replica", 3));
    assertThat(round(applied).inForce().settings()).containsKey("default_transaction_read_only");
  }

  private static String server(String state, int timeline) {
    return "node/a=conn=db1:5432 state=%s tl=%d lsn=50331648 release=0.9.0"
        .formatted(state, timeline);
  }

  private void put(String... changes) {
    for (String change : changes) {
      String[] parts = change.split("=", 2);
      entries.put(ClusterStore.prefix("main") + parts[0], parts[1]);
    }
  }

  private SiteProfile round(Progress progress) throws Exception {
    host.remote().setMark(SiteMark.of(keys.read()));
    sharing.observe(keys);
    sharing.publish(keys, progress, null);
    return SiteProfile.parse(Files.readString(host.data().file(SiteProfile.FILE))).orElseThrow();
  }

  private Response answer(Request request) {
    if (request instanceof Request.Keys list) {
      String prefix = list.prefix().toText();
      return new Response.KeyList(
          entries.keySet().stream().filter(key -> key.startsWith(prefix)).map(Bytes::utf8).toList(),
          false,
          7);
    }
    StoreCommand.Txn txn = (StoreCommand.Txn) ((Request.Change) request).command();
    return new Response.Txn(true, 7, txn.then().stream().map(step -> get(step.key())).toList());
  }

  private TxnResult get(Bytes key) {
    String value = entries.get(key.toText());
    // Equal values have equal revisions, and a changed one is read again.
    return value == null
        ? new TxnResult.Got(0, 0, 0, null)
        : new TxnResult.Got(1 + Integer.toUnsignedLong(value.hashCode()), 0, 0, Bytes.utf8(value));
  }
}
