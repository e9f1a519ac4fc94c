package org.rale.pg.cli;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.pg.admin.SiteStates.TOKEN;
import static org.rale.pg.admin.SiteStates.agent;
import static org.rale.pg.admin.SiteStates.answer;
import static org.rale.pg.admin.SiteStates.following;
import static org.rale.pg.admin.SiteStates.other;
import static org.rale.pg.admin.SiteStates.silence;
import static org.rale.pg.admin.SiteStates.site;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.States;
import org.rale.client.output.Failure;
import org.rale.pg.admin.Exposure;
import org.rale.pg.admin.PlannedLosses;
import org.rale.pg.admin.SiteRoleChange;
import org.rale.pg.admin.SiteRoleChange.Kind;
import org.rale.pg.admin.SiteRoleChange.Proposal;
import org.rale.pg.rules.sites.SiteSwitch;
import org.rale.pg.rules.sites.SiteSwitch.Risk;

final class SiteDialogTest {
  private static final Proposal SILENT =
      new Proposal(new SiteSwitch(following(), silence(false)), List.of(), Risk.COMMITS_LOST);
  private static final Proposal WRITING =
      new Proposal(
          new SiteSwitch(following(), List.of(answer("writing", 1, 0))),
          List.of(),
          Risk.BOTH_WRITE);

  private static final PlannedLosses LOSSES =
      new PlannedLosses(
          new Inventory(150_014, List.of("barman"), List.of("capture"), Map.of()),
          List.of("Unlogged, and would be emptied: public.staging in the database app."));

  private final ByteArrayOutputStream output = new ByteArrayOutputStream();

  private Terminal terminal(byte[] input) {
    PrintStream stream = new PrintStream(output, true, UTF_8);
    return new Terminal(new ByteArrayInputStream(input), stream, stream);
  }

  private static ParsedCommand parse(String line) throws Failure {
    return ParsedCommand.parse(List.of(line.strip().split(" +")), "default.conf");
  }

  /**
   * @param typed the answers, with a slash after each
   */
  private SiteDialog dialog(Kind kind, String line, boolean interactive, String typed)
      throws Failure {
    Terminal terminal = terminal(typed.replace('/', '\n').getBytes(UTF_8));
    return new SiteDialog(
        new Dialog(parse("site " + line), terminal), kind, interactive, () -> LOSSES);
  }

  private SiteDialog forced(String options, boolean interactive, String typed) throws Failure {
    return dialog(Kind.PROMOTE_BY_FORCE, "promote --force " + options, interactive, typed);
  }

  @ParameterizedTest
  @CsvSource({
    "--yes, false, both write/",
    "'', false, yes/both write/",
    "--yes, true, yes/",
    "--yes, true, ''",
    "'', true, yes/yes/",
    "--both-write, true, no/"
  })
  void secondPrimaryIsRefusedWithoutItsOwnConsent(String options, boolean terminal, String typed) {
    assertThatThrownBy(() -> forced(options, terminal, typed).obtain(WRITING))
        .hasMessageContaining("nothing was changed");
  }

  @ParameterizedTest
  @CsvSource({
    "--yes --both-write, false, '', false",
    "--both-write, false, yes/, true",
    "--yes, true, both write/, true",
    "'', true, yes/both write/, true"
  })
  void serversAreAskedAgainOnlyAfterAPersonWas(
      String options, boolean terminal, String typed, boolean asked) throws Exception {
    SiteDialog dialog = forced(options, terminal, typed);

    assertThat(dialog.obtain(WRITING)).isEqualTo(asked);
    assertThat(dialog.obtain(WRITING)).isFalse();
    assertThat(dialog.obtain(SILENT)).isFalse();
    assertThat(output.toString(UTF_8)).containsOnlyOnce("HAS NOT BEEN DEMOTED");
  }

  @Test
  void plansBesideProductionNameTheSubscriptions() throws Exception {
    Exposure exposure = new Exposure(Optional.of(List.of("feed in the database app")));
    // On a cut line, only the option shows that both sites are to write.
    Proposal proposal = new Proposal(SILENT.basis(), List.of(), Risk.COMMITS_LOST, exposure);

    assertThat(forced("--yes", false, "").obtain(proposal)).isFalse();
    assertThat(output.toString(UTF_8)).doesNotContain("--drill");
    assertThat(forced("--yes --both-write", false, "").obtain(proposal)).isFalse();
    assertThat(output.toString(UTF_8).replaceAll("\\s+", " "))
        .contains("feed in the database app", "site promote --drill");
    String libraries = "pg_cron, \"$libdir/pg_cron.so\",pg_partman_bgw , timescaledb";
    assertThat(String.join(" ", DrillPlans.beginning(proposal, 10_000, libraries)))
        .contains(
            "feed in the database app",
            "libraries (pg_partman_bgw, timescaledb)",
            "that production's servers reach them");
    assertThat(String.join(" ", DrillPlans.beginning(proposal, 10_000, "")))
        .doesNotContain("libraries");
  }

  @Test
  void errorOfAPossiblePrimaryIsQuotedAndNeedsTheSameConsent() throws Exception {
    Proposal error =
        new Proposal(new SiteSwitch(following(), silence(true)), List.of(), Risk.MAY_BOTH_WRITE);

    assertThatThrownBy(() -> forced("--yes", false, "").obtain(error))
        .hasMessageContaining("may be its primary (far1:5432: why)");
    assertThat(forced("--yes --both-write", false, "").obtain(error)).isFalse();
    SiteDialog typed = forced("--yes", true, "both write/");
    assertThat(typed.obtain(error)).isTrue();
    assertThat(typed.acceptsBothWrite()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "--yes, false, give up/, false",
    "--yes, true, yes/, false",
    "--yes, true, give up/, true",
    "--yes --force, false, '', true"
  })
  void runningPrimaryIsGivenUpOnlyWithItsOwnConsent(
      String options, boolean terminal, String typed, boolean agreed) throws Exception {
    long since = System.currentTimeMillis() - 3_000_000;
    String split = "site-split=version=1 number=1 both-write=0 since=" + since;
    SiteSwitch basis =
        new SiteSwitch(States.healthy(site("writing", 1), other("writing", 4), split), List.of());
    SiteDialog dialog = dialog(Kind.DEMOTE, "demote " + options, terminal, typed);
    Proposal proposal = new Proposal(basis, List.of(), Risk.PRIMARY_GIVEN_UP);

    if (agreed) {
      assertThat(dialog.obtain(proposal)).isTrue();
    } else {
      assertThatThrownBy(() -> dialog.obtain(proposal)).hasMessageContaining("nothing was changed");
    }
    assertThat(output.toString(UTF_8)).containsPattern("THE LAST 3\\d{3} s OF COMMITS");
  }

  @Test
  void riskThatHasGrownNeedsANewConsent() throws Exception {
    SiteDialog dialog = forced("", true, "yes/");

    assertThat(dialog.obtain(SILENT)).isTrue();
    assertThatThrownBy(() -> dialog.obtain(WRITING)).hasMessageContaining("no answer");
  }

  @Test
  void forcedPromotionSaysWhatIsKnownOfTheLoss() throws Exception {
    SiteSwitch basis = new SiteSwitch(following("server/pg3=conn=db3:5432"), silence(true));
    var unused =
        forced("--yes", false, "")
            .obtain(
                new Proposal(
                    basis,
                    List.of(answer("following", 2, 61_000), answer("following", 2, 0)),
                    Risk.COMMITS_LOST));
    assertThat(output.toString(UTF_8))
        .contains("1970-01-01 00:01:01 UTC", "pg3 is missing", "Nothing fences", "IS RUNNING");

    unused = forced("--yes", false, "").obtain(SILENT);
    assertThat(output.toString(UTF_8)).contains("last commit received is unknown");
  }

  @Test
  void plannedPromotionAsksNothing() throws Exception {
    Proposal planned = new Proposal(SILENT.basis(), List.of(), Risk.NONE);

    assertThat(dialog(Kind.PROMOTE, "promote", false, "").obtain(planned)).isFalse();
    assertThat(output.size()).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "following, NONE, no commit is lost",
    "following, COMMITS_SET_ASIDE, is not checked",
    "writing, COMMITS_SET_ASIDE, has not been demoted"
  })
  void demotionShowsItsRiskAndAsks(String role, Risk risk, String words) {
    SiteSwitch basis =
        new SiteSwitch(States.healthy(site("writing", 1), other(role, 2)), List.of());

    assertThatThrownBy(() ->
            dialog(Kind.DEMOTE, "demote", true, "no/").obtain(new Proposal(basis, List.of(), risk)))
        .hasMessageContaining("not confirmed");
    assertThat(output.toString(UTF_8))
        .contains(words, "Stop the primary, pg1", "site: barman, capture.", "public.staging");
  }

  @ParameterizedTest
  @CsvSource({
    "following, 1, waiting, site promote at the other site",
    "following, 1, unreachable, 'given up, with the commits that the other lacks, run rale-pg site"
        + " promote --force there'",
    "following, 3, waiting, site promote here",
    "writing, 3, primary, now join",
    "writing, 3, unreachable, None does at the moment"
  })
  void demotionSaysWhatComesNext(String role, int number, String view, String next) throws Failure {
    dialog(Kind.DEMOTE, "demote", false, "")
        .report(
            new SiteRoleChange.Result(following(other(role, number), agent("pg2", 2, view)), true));

    assertThat(output.toString(UTF_8)).contains(next);
    assertThat(output.toString(UTF_8).contains("--force")).isEqualTo(next.contains("--force"));
  }

  @Test
  void tokenIsReadFromStandardInputAndIsNotAmongTheOptions() throws Failure {
    Terminal windows = terminal(("'" + TOKEN.encode() + "'\r\n").getBytes(UTF_16));
    ParsedCommand given = parse("setup --follow " + TOKEN.encode());

    assertThat(SetupCommand.token(parse("setup --follow -"), windows)).isEqualTo(TOKEN);
    assertThat(SetupCommand.token(given, windows)).isEqualTo(TOKEN);
    assertThat(SetupCommand.options(given)).isEmpty();
  }
}
