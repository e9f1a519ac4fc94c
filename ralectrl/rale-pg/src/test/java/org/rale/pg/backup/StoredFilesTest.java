package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StoredFilesTest {
  private static final String GZIP = "option-compress-type='gz'";
  private static final String BUNDLED = "backup-bundle=true";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          # stored  | the manifest's entry                       | the damage
          d/a.gz=5  | d/a={'repo-size':5,'size':9}               | ""
          d/a.gz=4  | d/a={'repo-size':5,'size':9}               | d/a.gz has the wrong size
          d/a.gz=0  | d/a={'repo-size':5,'size':9}               | d/a.gz has the wrong size
          d/a.gz=6  | d/a={'repo-size':5,'size':9}               | d/a.gz has the wrong size
          d/b.gz=5  | d/a={'repo-size':5,'size':9}               | d/a.gz is missing
          d/b.gz=5  | d/a={'repo-size':20,'size':0}              | d/a.gz is missing
          d/a.gz=9  | d/a={'size':9}                             | ""
          d/a.pgbi=5| d/a={'bim':2,'repo-size':5,'size':9}       | ""
          d/b.gz=5  | d/a}b={'repo-size':5,'size':9}             | ""
          bundle/1=8| d/a={'bni':1,'bno':3,'repo-size':5,'size':9} | ""
          bundle/1=5| d/a={'bni':1,'repo-size':5,'size':9}       | ""
          bundle/1=7| d/a={'bni':1,'bno':3,'repo-size':5,'size':9} | bundle/1 has the wrong size
          bundle/2=8| d/a={'bni':1,'repo-size':5,'size':9}       | bundle/1 is missing
          """)
  void fileMustBeThereWithItsSize(String stored, String entry, String damage) {
    StoredFiles files = compare(stored + " d/z.gz=1", GZIP, entry, "d/z={'size':1}");

    assertThat(files.isUnderstood()).isTrue();
    assertThat(files.damage().orElse("")).isEqualTo(damage);
  }

  @Test
  void emptyFileOfABundledBackupAndAnUncompressedOneAreNoDamage() {
    assertThat(compare("d/z=1", BUNDLED, "d/a={'size':0}").damage()).isEmpty();
    assertThat(
            compare("d/a=5000000000", "option-compress-type='none'", "d/a={'size':5000000000}")
                .damage())
        .isEmpty();
  }

  @Test
  void unknownLayoutIsNoDamageButAnEmptyDirectoryIs() {
    assertThat(compare("d/a.new=5", GZIP, "d/a={'size':5}").isUnderstood()).isFalse();
    assertThat(compare("d/a.gz=5", GZIP, "d/a={'size':5}", "d/b={}").isUnderstood()).isFalse();

    StoredFiles empty = compare("latest=1", GZIP, "d/a={'size':5}", "d/b={'size':5}");
    assertThat(empty.isUnderstood()).isTrue();
    assertThat(empty.damage()).contains("d/a.gz is missing; 2 files are affected");
  }

  @Test
  void onlyFileMayBeEmpty() {
    StoredFiles files = new StoredFiles();
    files.list(entry("d/a=0"));
    files.endListing();

    Stream.of("[target:file]", "d/a={\"size\":0}", "[backrest]", "backrest-checksum=0")
        .forEach(files::expect);

    assertThat(files.damage()).isEmpty();
  }

  @Test
  void missingManifestIsDamage() {
    StoredFiles files = new StoredFiles();
    files.list(entry("d/a.gz=5"));

    assertThat(files.endListing()).isFalse();
    assertThat(files.isUnderstood()).isTrue();
    assertThat(files.damage()).contains("backup.manifest is missing");
  }

  private static StoredFiles compare(String stored, String option, String... entries) {
    StoredFiles files = new StoredFiles();
    Stream.of((stored + " backup.manifest=7").split(" "))
        .map(StoredFilesTest::entry)
        .forEach(files::list);
    assertThat(files.endListing()).isTrue();
    Stream.of(
            Stream.of("[backup:option]", option, "[target:file]"),
            Stream.of(entries),
            Stream.of("[target:path]", "d={}", "[backrest]", "backrest-checksum='0'"))
        .flatMap(lines -> lines)
        .forEach(line -> files.expect(line.replace('\'', '"')));
    return files;
  }

  private static String entry(String file) {
    return ",\"" + file.replace("=", "\":{\"type\":\"file\",\"size\":") + ",\"time\":1";
  }
}
