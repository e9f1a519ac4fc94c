package org.rale.process.lab;

import java.nio.file.Path;

/** The machines of one test, and their judges. */
public sealed interface Fixture extends AutoCloseable permits PgCluster, TwoSites {
  /** Boots the machines, and waits until the judges see a healthy cluster. */
  void start();

  /** Lets everything recover, ends the load and checks the guarantees. Returns what was sampled. */
  String judge();

  /** Returns a line for each guarantee that is known to be broken, whatever the machines' state. */
  String violations();

  /** Copies the logs and configurations to a new directory on the host. */
  Path keepLogs(String name);

  @Override
  void close();
}
