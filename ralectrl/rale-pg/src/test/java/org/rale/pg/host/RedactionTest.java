package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RedactionTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          ERROR: [029]: missing '=' in key/value at line 4: pass: s3cr3t | at line 4
          ERROR: [029]: key/value found outside of section at line 1: s3cr3t | at line 1
          P00  ERROR: [029]: ini section should end with ] at line 1: [a]s3cr3t | at line 1
          WARN: configuration file contains invalid option 'pass: it's s3cr3t' | option '...'
          2027-01-01 10:00:00.000 P00  ERROR: [031]: option '1s3cr3t' cannot begin | cannot begin
          ERROR: [032]: 's3cr3t' is not allowed for 'repo1-type' option | 'repo1-type' option
          ERROR: [055]: unable to load '/a repo1-s3-key-secret=s3cr3t/backup.info' | secret=...
          ERROR: [055]: unable to load '/a/backup.info' | '/a/backup.info'
          ERROR: [037]: info command requires option: repo1-cipher-pass | repo1-cipher-pass
          psql: error at line 3: some-key=1 | some-key=1
          """)
  void secretGoesAndTheCauseStays(String line, String end) {
    assertThat(Redaction.ofLine(line)).doesNotContain("s3cr3t").endsWith(end);
  }
}
