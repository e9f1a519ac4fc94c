package org.rale.canary;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Lists what catches each canary, in target/canaries.txt. {@code -Drale.canary.survey} is the word
 * {@code scenarios}, a number of seeds, or a test class such as {@code raft.ElectionTest}.
 */
@EnabledIfSystemProperty(named = "rale.canary.survey", matches = ".+")
public class CanarySurveyTest {
  @Test
  void writesReportOfWhichTestsDetectEachInjectedBug() throws IOException {
    List<String> lines = new ArrayList<>();
    for (Canary canary : Canary.selected()) {
      lines.add(canary.name());
      Program patched = Program.with(canary.patch());
      for (Trial trial : candidates(canary, patched)) {
        trial.run(patched).ifPresent(e -> lines.add("  " + trial + "  by " + Canary.judge(e)));
      }
      Files.write(Path.of("target", "canaries.txt"), lines);
    }
  }

  private static List<? extends Trial> candidates(Canary canary, Program program)
      throws IOException {
    String survey = System.getProperty("rale.canary.survey");
    if (survey.equals("scenarios")) {
      return Canary.resources("scenarios", ".scenario").stream().map(Trial.Scenario::new).toList();
    }
    if (survey.matches("\\d+")) {
      return LongStream.rangeClosed(1, Long.parseLong(survey))
          .mapToObj(seed -> new Trial.Seed(canary.field("Trial"), seed))
          .toList();
    }
    return Arrays.stream(program.find(survey).getDeclaredMethods())
        .filter(method -> AnnotationSupport.isAnnotated(method, Testable.class))
        .map(method -> new Trial.UnitTest(survey, method.getName()))
        .toList();
  }
}
