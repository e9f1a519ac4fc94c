package org.rale.pg.supervisor;

import java.nio.file.Path;

/** Where a test's database has its WAL and its tablespace. */
public enum Layout {
  /** There is no tablespace, and no link. */
  PLAIN,
  /** Both lie beside the data directory. */
  LINKED,
  /** The links lead into the data directory, and so break when it is renamed. */
  LINKED_INSIDE;

  Path place(TestServer server, String name) {
    return (this == LINKED_INSIDE ? server.data().path() : server.disk()).resolve(name);
  }
}
