package org.rale.clusterdb;

/**
 * Thrown if a cluster.db can't be used: a node must not start with it, or a tool can't read it.
 *
 * <p>The exception has three texts, as PostgreSQL's errors have: the message says what is wrong
 * with which file, the detail what was found and expected, the hint what to do. A failing disk is a
 * plain {@link java.io.IOException} instead.
 */
public final class ClusterDbException extends Exception {
  private static final long serialVersionUID = 1L;

  /** The reason why the file is refused. */
  public enum Kind {
    /** Data that was durable once can't be read any more (S-05). */
    DAMAGED,
    /**
     * The file never was a cluster.db. Only {@link ClusterDbFile} reports this; a start calls it
     * damage.
     */
    NOT_OURS,
    /** The file belongs to another node. */
    FOREIGN,
    /** The file is a backup. No node can start with it, but a new cluster can be made from it. */
    BACKUP,
    /** The file is intact, but the requested operation is not possible with it. */
    REFUSED,
    /** A newer release wrote the file. */
    NEWER_VERSION,
    /** Another process uses the data directory. */
    LOCKED
  }

  private final Kind kind;
  private final String file;
  private final String detail;
  private final String hint;
  private final long offset;

  private ClusterDbException(
      Kind kind, String file, String message, String detail, String hint, long offset) {
    super(message);
    this.kind = kind;
    this.file = file;
    this.detail = detail;
    this.hint = hint;
    this.offset = offset;
  }

  /**
   * @param nodeId the node that the file belongs to, 0 if unknown
   * @param offset the first bad byte
   */
  static ClusterDbException damaged(String file, int nodeId, long offset, String detail) {
    return damaged(file, nodeId, offset, detail, "");
  }

  /**
   * Returns the exception for a file whose end is missing.
   *
   * @param size the length of the file in bytes
   * @param lastResort a hint for those who have neither another copy nor another member; may be
   *     empty
   */
  static ClusterDbException cutShort(
      String file, int nodeId, long size, String detail, String lastResort) {
    return damaged(
        file,
        nodeId,
        size,
        detail,
        "This happens when a copy is interrupted or runs out of space. Copy the original file"
            + " again, while raled is stopped. "
            + lastResort);
  }

  private static ClusterDbException damaged(
      String file, int nodeId, long offset, String detail, String firstHint) {
    return new ClusterDbException(
        Kind.DAMAGED,
        file,
        "file \"" + file + "\" is damaged at byte " + offset,
        detail,
        firstHint
            + "If the cluster has other members, they hold the data, and raled --config FILE"
            + " --rejoin brings the node back; by hand, REMOVE "
            + (nodeId == 0 ? "the node" : "node " + nodeId)
            + ", empty its data directory and ADD it again. Never put an older copy of the file"
            + " back while other members run: it may have forgotten a vote. If the node was the"
            + " only member, restore a backup with raled --config FILE --restore BACKUP.",
        offset);
  }

  /**
   * Returns the exception for a file whose data does not fit into memory.
   *
   * @param dataBytes about how much memory the data takes
   * @param roomBytes how much memory there is for it
   */
  static ClusterDbException heapTooSmall(String file, long dataBytes, long roomBytes) {
    long dataMib = (dataBytes >> 20) + 1;
    // A node accepts writes until its data takes about a third of its heap.
    long heapMib = (3 * dataMib / 64 + 2) * 64;
    return new ClusterDbException(
        Kind.REFUSED,
        file,
        "the Java heap is too small for the data in file \"" + file + "\"",
        "The data needs about "
            + dataMib
            + " MiB of memory, and this heap has room for "
            + (roomBytes >> 20)
            + " MiB. The file is unchanged.",
        "Start the node with a heap of "
            + heapMib
            + " MiB, which leaves room for snapshots and writes: set RALE_JAVA_OPTS=-Xmx"
            + heapMib
            + "m in its environment.",
        -1);
  }

  static ClusterDbException notOurs(String file) {
    return new ClusterDbException(
        Kind.NOT_OURS,
        file,
        "file \"" + file + "\" is not a cluster.db",
        "It does not begin with the signature \"RALEDB\".",
        "Specify the cluster.db in a node's data directory, or a file written by ralectrl BACKUP."
            + " If this is such a file, its first page is lost, and raled refuses it as damaged.",
        -1);
  }

  static ClusterDbException foreign(String file, int owner, int nodeId) {
    return new ClusterDbException(
        Kind.FOREIGN,
        file,
        "file \"" + file + "\" belongs to node " + owner + ", not to node " + nodeId,
        "The file records one node's votes, and must not be used by another node.",
        "Correct node_id or the path in the configuration; for a new node, specify an empty"
            + " directory.",
        -1);
  }

  static ClusterDbException backup(String file) {
    return new ClusterDbException(
        Kind.BACKUP,
        file,
        "file \"" + file + "\" is a backup, not the cluster.db of a node",
        "A backup holds the table of a cluster but no votes, so no node can start with" + " it.",
        "Move it out of the data directory. If the cluster has other members, raled --rejoin"
            + " --server HOST:PORT brings the node back; if the cluster is lost, raled --restore"
            + " BACKUP starts a new one.",
        -1);
  }

  /** Returns the same problem with a hint that fits a backup. */
  ClusterDbException ofBackup() {
    return new ClusterDbException(
        kind,
        file,
        String.valueOf(getMessage()),
        detail,
        "It is a backup: use another one, or make a new one with ralectrl BACKUP.",
        offset);
  }

  static ClusterDbException refused(String file, String message, String detail, String hint) {
    return new ClusterDbException(Kind.REFUSED, file, message, detail, hint, -1);
  }

  static ClusterDbException newerVersion(String file, int version) {
    return new ClusterDbException(
        Kind.NEWER_VERSION,
        file,
        "file \"" + file + "\" has format version " + Integer.toUnsignedString(version),
        "This release reads no version above " + Layout.FORMAT_VERSION + ".",
        "Start the release that wrote the file, or a later one.",
        -1);
  }

  static ClusterDbException locked(String directory, String lockFile, String owner) {
    return new ClusterDbException(
        Kind.LOCKED,
        lockFile,
        "data directory \"" + directory + "\" is in use",
        "File \"" + lockFile + "\" is locked by " + owner + ".",
        "Stop the other raled, or give this one its own path. The lock is released when its holder"
            + " exits; deleting the file does not help.",
        -1);
  }

  /** Returns why the file is refused. */
  public Kind kind() {
    return kind;
  }

  /** Returns the path of the file. */
  public String file() {
    return file;
  }

  /** Returns what was found and what was expected, in complete sentences. */
  public String detail() {
    return detail;
  }

  /** Returns what to do, in complete sentences. */
  public String hint() {
    return hint;
  }

  /** Returns the position of the first bad byte, or -1 if the problem is not in the content. */
  public long offset() {
    return offset;
  }
}
