package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.rale.process.Checkout;

class FaultNamesTest {
  @Test
  void everyFaultNameRefersToExistingTests() throws Exception {
    List<String> tests =
        Files.readAllLines(Checkout.ROOT.resolve("scripts/lab/rale-pg/fault-names")).stream()
            .filter(line -> !line.startsWith("#"))
            .flatMap(line -> Stream.of(line.split(" +")).skip(1))
            .toList();
    assertThat(tests).isNotEmpty();
    for (String test : tests) {
      String[] parts = test.split("#");
      Class<?> type = Class.forName("org.rale.process.lab.faults." + parts[0]);
      if (parts.length > 1) {
        assertThat(type.getDeclaredMethods()).extracting(Method::getName).contains(parts[1]);
      }
    }
  }
}
