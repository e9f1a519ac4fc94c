package org.rale.pg.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.States;
import org.rale.client.output.Failure;
import org.rale.pg.admin.SiteStates;
import org.rale.pg.admin.SiteToken;
import org.rale.request.NodeInfo;

/** No machine has the addresses of 203.0.113.0/24, which are reserved for documentation. */
class InheritedAddressesTest implements SetupListener {
  private static final String PRIMARY = "node/pg1=conn=127.0.2.1:5432 state=primary";

  @TempDir Path home;
  private final List<String> warnings = new ArrayList<>();
  private String answer = "";

  private DraftSettings draft(String host, Map<String, String> options) throws Failure {
    NodeInfo raled = new NodeInfo(3, "pg3", host, 7400, 7401, "follower", true, 1, false);
    return new DraftSettings(home.resolve("pg.conf"), options, Map.of(), raled, Account.SELF);
  }

  private static String listing(String server, String list) {
    return "detail/node/%s=%s"
        .formatted(
            server, States.details(Inventory.NONE.withSettings(Map.of("listen_addresses", list))));
  }

  private String inherit(DraftSettings draft, String... keys) throws Failure {
    new InheritedAddresses(draft, this)
        .apply(States.healthy(keys), null, 15, (conninfo, sql) -> answer);
    return draft.settings().listenAddresses();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          *                   | 127.0.2.3   | *
          0.0.0.0             | 127.0.2.3   | 0.0.0.0
          localhost,127.0.2.1 | 127.0.2.3   | localhost,127.0.2.3
          127.0.2.1           | 127.0.2.3   | 127.0.2.3
          127.0.2.1           | 203.0.113.3 | 127.0.0.1
          """)
  void serverListensOnItsHostAndNoMoreWidelyThanThePrimary(String list, String host, String own)
      throws Failure {
    assertThat(inherit(draft(host, Map.of()), PRIMARY, listing("pg1", list), listing("pg2", "*")))
        .isEqualTo(own);
    assertThat(warnings).isEmpty();
  }

  @Test
  void addressWithoutACounterpartIsNamedUnlessAStandbyListsItToo() throws Failure {
    String primary = listing("pg1", "127.0.2.1,203.0.113.1,203.0.113.50");
    assertThat(
            inherit(draft("127.0.2.3", Map.of()), PRIMARY, primary, listing("pg2", "203.0.113.50")))
        .isEqualTo("203.0.113.50,127.0.2.3");
    assertThat(warnings).singleElement().asString().contains("203.0.113.1, but this machine");
  }

  @Test
  void primaryOfRelease09IsAsked() throws Failure {
    answer = "*";
    assertThat(inherit(draft("127.0.2.3", Map.of()), PRIMARY)).isEqualTo("*");
    assertThat(warnings).isEmpty();
  }

  @Test
  void unknownListIsTakenForTheNarrowest() throws Failure {
    assertThat(inherit(draft("127.0.2.3", Map.of()), PRIMARY)).isEqualTo("localhost,127.0.2.3");
    assertThat(warnings).singleElement().asString().contains("could not learn where pg1 listens");
  }

  @Test
  void firstServerOfASecondSiteAsksTheOtherSite() throws Failure {
    DraftSettings draft = draft("127.0.2.3", Map.of());
    SiteToken any = SiteStates.TOKEN;
    OtherSite site =
        new OtherSite(any.issuer().state(), Map.of("pg1", new Address("127.0.2.1", 5432)));
    new InheritedAddresses(draft, this)
        .apply(
            ClusterState.EMPTY,
            new SiteToken(
                any.pairing(), "p", site, "71", 15, any.follower(), false, Map.of(), false),
            15,
            (conninfo, sql) -> conninfo.contains("channel_binding=require") ? "0.0.0.0" : "");
    assertThat(draft.settings().listenAddresses()).isEqualTo("0.0.0.0");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"*|127.0.2.3|*", "localhost|127.0.2.3|localhost,127.0.2.3", "::1|203.0.113.3|::1"})
  void optionOverridesTheList(String option, String host, String own) throws Failure {
    DraftSettings draft = draft(host, Map.of("--listen-addresses", option));
    assertThat(inherit(draft, PRIMARY, listing("pg1", "0.0.0.0"))).isEqualTo(own);
  }

  @Test
  void optionMustBeAListThatAgreesWithAnExistingFile() throws Exception {
    assertThatThrownBy(() -> draft("127.0.2.3", Map.of("--listen-addresses", "::1,10.0.0.0/8")))
        .hasMessageContaining("needs addresses");
    Files.writeString(
        home.resolve("pg.conf"),
        "node = pg3\nhost = 127.0.2.3\ndata_directory = /d\nlisten_addresses = ::1, 127.0.2.3\n");

    assertThat(inherit(draft("127.0.2.3", Map.of("--listen-addresses", "::1")), PRIMARY))
        .isEqualTo("::1,127.0.2.3");
    assertThatThrownBy(() -> draft("127.0.2.3", Map.of("--listen-addresses", "*")))
        .hasMessageContaining("but --listen-addresses is *");
  }

  @Override
  public void changed(String what) {}

  @Override
  public void warn(String warning) {
    warnings.add(warning);
  }

  @Override
  public void waiting(String text) {}

  @Override
  public void confirm(String question) {}
}
