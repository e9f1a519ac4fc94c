package org.rale.pg.backup;

import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.rale.bytes.MalformedException;
import org.rale.pg.host.OperationException;
import org.rale.protocol.JsonObject;

/**
 * Finds the tablespaces in a backup.manifest of pgBackRest. That has a line for every file of the
 * database, so it is read as it arrives.
 */
final class Manifest {
  private final List<String> targets = new ArrayList<>();
  private String section = "";
  private boolean complete;

  void add(String line) {
    if (line.startsWith("[")) {
      section = line;
    } else if (section.equals("[backup:target]") && !line.isEmpty()) {
      targets.add(line);
    } else if (section.equals("[backrest]") && line.startsWith("backrest-checksum=")) {
      // It is the last line.
      complete = true;
    }
  }

  /**
   * Returns their locations by OID. It fails rather than overlook one, which pgBackRest would
   * restore to its original location.
   */
  Map<String, Path> tablespaces() throws OperationException {
    try {
      if (!complete || targets.isEmpty()) {
        throw new MalformedException("it is incomplete");
      }
      Map<String, Path> locations = new TreeMap<>();
      for (String line : targets) {
        String value = line.substring(line.indexOf("={") + 1);
        JsonObject target = JsonObject.parse(value.getBytes(StandardCharsets.UTF_8));
        if (line.startsWith("pg_tblspc/")) {
          String oid = target.text("tablespace-id");
          if (!oid.matches("\\d{1,10}")) {
            throw new MalformedException("an invalid OID");
          }
          locations.put(oid, Path.of(target.text("path")));
        }
      }
      return locations;
    } catch (MalformedException | InvalidPathException e) {
      throw new OperationException(
          "could not understand the backup's manifest (%s)".formatted(e.getMessage()),
          "use another backup, or pgBackRest 2.41 or later");
    }
  }
}
