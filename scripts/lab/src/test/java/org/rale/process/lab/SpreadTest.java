package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SpreadTest {
  private interface Samples {
    void anywhere();

    @Versions(since = 17)
    void recent();

    @Versions(oldestAndNewest = true)
    void rewind();

    @Versions(upgrades = true, oldestAndNewest = true)
    void upgrade();
  }

  @Test
  void testRunsOnceForEachReleaseAndMeetsEveryVersionInTurn() throws Exception {
    List<Spread.Run> all = new ArrayList<>();
    for (int release = 0; release < 5; release++) {
      all.addAll(runs("anywhere", release, 14, 15, 16, 17, 18));
    }
    assertThat(all)
        .map(Spread.Run::label)
        .containsExactlyInAnyOrder(" on 14", " on 15", " on 16", " on 17", " on 18");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void testGetsAVersionOnWhichItCanRun(int release) throws Exception {
    assertThat(runs("recent", release, 14, 16, 17))
        .map(Spread.Run::label)
        .containsExactly(" on 17");
  }

  @Test
  void testThatSuitsNoVersionIsStillReported() throws Exception {
    assertThat(runs("recent", 0, 14, 15)).hasSize(1);
  }

  @Test
  void oldestAndNewestAreOneRunIfThereIsOneVersion() throws Exception {
    assertThat(runs("rewind", 0, 14, 16, 18))
        .map(Spread.Run::label)
        .containsExactly(" on 14", " on 18");
    assertThat(runs("rewind", 0, 15)).hasSize(1);
  }

  @Test
  void upgradesLeaveTheOldestVersionAndReachTheNewest() throws Exception {
    assertThat(runs("upgrade", 0, 14, 15, 16, 17, 18))
        .map(run ->
            run.options().get("rale.lab.postgresql") + " to " + run.options().get("rale.lab.newer"))
        .containsExactly("14 to 15", "17 to 18");
  }

  private static List<Spread.Run> runs(String test, int release, int... versions) throws Exception {
    TreeMap<Integer, Path> programs = new TreeMap<>();
    for (int version : versions) {
      programs.put(version, Path.of(Integer.toString(version)));
    }
    return new Spread(programs, release).runs(new TestMethod(Samples.class.getMethod(test)));
  }
}
