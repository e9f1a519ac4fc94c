package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.rale.bytes.Bytes;

/** Codes survive the store, and neither this release nor an older one depends on the wording. */
class MessageCodesTest {
  private static final List<String> WORDINGS =
      List.of(
          "reworded",
          "cp \"%p\" /Zürich/* ~#0041 <b> 🐘",
          "archive_command: writes wait, so nothing was done",
          "PostgreSQL rejected it, but not rale-pg's",
          "switchover",
          "x".repeat(800) + " writes wait, nothing was done, PostgreSQL rejected it");

  /** Returns a stored message as a reader without the details sees it. */
  private static String withoutDetails(String word) {
    return word.replace('~', ' ');
  }

  @ParameterizedTest
  @EnumSource(ProblemCode.class)
  void problemsKeepTheirCodesRegardlessOfWording(ProblemCode code) {
    for (String wording : WORDINGS) {
      Problem problem = Problem.of(code, wording, "a hint");
      AgentStatus status = new AgentStatus("primary", problem, List.of(problem));
      ClusterState state = States.after(States.report(status));

      assertThat(state.member("pg1").agent()).isEqualTo(status);
      assertThat(
              SwitchoverRequest.refusal(
                  state, States.after(SwitchoverRequest.refuse(state, problem, 3))))
          .isEqualTo(problem);
    }
  }

  @ParameterizedTest
  @EnumSource(Answer.Outcome.class)
  void answersKeepTheirOutcomesRegardlessOfWording(Answer.Outcome outcome) {
    ServerRequest request = new ServerRequest(ServerRequest.Verb.RELOAD, "pg1", 3);
    for (String wording : WORDINGS) {
      Answer answer = new Answer(outcome, wording);
      ClusterState state = States.after(request.answer(States.healthy(), answer));

      assertThat(request.answerIn(state)).isEqualTo(answer);
    }
  }

  @Test
  void answerWithoutAKnownOutcomeIsNoSuccess() {
    ServerRequest request = new ServerRequest(ServerRequest.Verb.RELOAD, "pg1", 3);
    String plain = "request=done pg1 all~is~well";
    String later = "detail/request={\"version\":1,\"outcome\":\"later\",\"message\":\"x\"}";

    assertThat(request.answerIn(States.of(plain))).isNull();
    assertThat(request.answerIn(States.of(plain, later)))
        .isEqualTo(new Answer(Answer.Outcome.FAILED, "x"));
  }

  @ParameterizedTest
  @EnumSource(ChangeCause.Code.class)
  void oldAndNewAgentsClassifyPromotionCausesRegardlessOfWording(ChangeCause.Code code) {
    for (String wording : WORDINGS) {
      ChangeCause cause = new ChangeCause(code, wording);
      String value = new PrimaryChange(1, 2, "pg1", "pg2", 3, cause).encode();
      String old = withoutDetails(Text.fields(value).get("cause"));

      assertThat(PrimaryChange.parse(value).cause().code()).isEqualTo(code);
      assertThat(States.of("reason=" + cause.encode(7)).releaseCause(7).code()).isEqualTo(code);
      // Older releases know only two planned causes, and no other must pass for either.
      assertThat(old.matches("switchover|first start of the database"))
          .isEqualTo(code == ChangeCause.Code.SWITCHOVER || code == ChangeCause.Code.FIRST_START);
    }
  }

  @Test
  void oversizedAgentStatusIsTruncatedButStillRecognizedAsStored() {
    Problem problem = Problem.of(ProblemCode.CLONE_FAILED, "€".repeat(9000), "€".repeat(9000));
    AgentReport member =
        AgentReport.parse(
            "pg1", "", "", new AgentStatus("", problem, Collections.nCopies(50, problem)));
    ClusterState state = States.after(Update.NONE.put(member, 0));

    assertThat(Bytes.utf8(state.details("node/pg1")).length()).isBetween(1, 64 << 10);
    assertThat(state.member("pg1").agent().problem().message()).endsWith("€…");
    assertThat(member.isStoredIn(state)).isTrue();
  }

  private static final String DETAILS =
      """
      {"version":1,"state":"new","later":[{}],"warnings":[],"problem":
      {"code":"of_a_later_release","severity":"critical","message":"a\\u001b\\n\\u202e","hint":""}}
      """;

  private static ClusterState withDetails(String json, long nodeRevision, ClusterState previous) {
    return new ClusterState(
        Map.of(
            "node/pg1",
            new StoredValue(nodeRevision, "state=primary"),
            "detail/node/pg1",
            StoredValue.read("detail/node/pg1", 7, json)),
        previous);
  }

  @Test
  void anUnknownCodeKeepsItsSeverityAndControlCharactersAreReplaced() {
    assertThat(withDetails(DETAILS, 7, null).member("pg1").agent().problem())
        .isEqualTo(new Problem(ProblemCode.UNKNOWN, Severity.CRITICAL, "", "a___", ""));
  }

  @Test
  void unreadableDetailsAreIgnored() {
    for (String json :
        List.of(
            "[]",
            "{",
            "\0\0\0{\0",
            "{\"a\":" + "[".repeat(9000),
            DETAILS.replace(":1,", ":2,"),
            DETAILS.replace("[]", "[7]"),
            DETAILS + " ".repeat(64 << 10))) {
      assertThat(withDetails(json, 7, null).member("pg1").agent()).isEqualTo(AgentStatus.UNKNOWN);
    }
  }

  @Test
  void statusDetailsOlderThanTheNodeKeyAreIgnored() {
    ClusterState state = withDetails(DETAILS, 8, withDetails(DETAILS, 7, null));

    assertThat(state.member("pg1").agent()).isEqualTo(AgentStatus.UNKNOWN);
  }

  @Test
  void onlyAnAgentWithoutAReleaseIsUnsupported() {
    assertThat(States.healthy().member("pg2").hasUnsupportedAgent()).isTrue();
    assertThat(
            States.healthy(States.STANDBY + " release=0.9.0").member("pg2").hasUnsupportedAgent())
        .isFalse();
  }

  @Test
  void manualHasSeverityAndRemedyForEveryCode() throws IOException {
    String manual = Files.readString(Path.of("../../docs/repair/PROBLEMS.md"));
    List<String> entries = Stream.of(manual.split("(?m)^### ")).skip(1).toList();

    assertThat(entries)
        .map(entry -> entry.lines().findFirst().orElseThrow())
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(ProblemCode.values()).map(ProblemCode::word).toList());
    for (ProblemCode code : ProblemCode.values()) {
      String entry =
          entries.stream()
              .filter(each -> each.startsWith(code.word() + "\n"))
              .findAny()
              .orElseThrow();
      assertThat(entry)
          .containsIgnoringCase("\n\n**" + code.severity().word() + ".** ")
          .contains("\n\n**Remedy:** ");
    }
  }

  @Test
  void manualListsExactlyTheWarningsThatCanBeAccepted() throws IOException {
    String manual = Files.readString(Path.of("../../docs/repair/DIAGNOSIS.md"));
    String list = manual.split("### Warnings that can be accepted\n\n")[1].split("\n\n")[0];

    assertThat(Pattern.compile("`(\\w+)`").matcher(list).results().map(match -> match.group(1)))
        .as("the warnings that can be accepted, in docs/repair/DIAGNOSIS.md")
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(ProblemCode.values())
                .filter(ProblemCode::canBeIntended)
                .map(ProblemCode::word)
                .toList());
  }

  @Test
  void manualListsEveryCauseOfPromotion() throws IOException {
    String manual = Files.readString(Path.of("../../docs/repair/DIAGNOSIS.md"));

    assertThat(ChangeCause.Code.values())
        .allMatch(code -> manual.contains("`" + code.word() + "`"));
  }
}
