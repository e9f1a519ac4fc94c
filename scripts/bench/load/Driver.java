/** The client of one system, with one connection to it. It has a constructor without parameters. */
interface Driver {
  /** What can be measured. Not every system has all. */
  enum Operation {
    PUT,
    /** Linearizable. */
    GET,
    /** What the node knows that is asked. */
    LOCAL,
    /** A PUT, until somebody who watches has been told of it. */
    WATCH,
    KEEPALIVE,
    ETCDCTL_PUT,
    ETCDCTL_GET
  }

  /** Hears of the end of each operation, on any thread, and may start the next one from there. */
  interface Ended {
    /**
     * @param valueBytes the size of the value that was read
     */
    void ended(int slot, int valueBytes);

    void failed(int slot, String why);
  }

  /**
   * Connects, as soon as the system can be asked.
   *
   * @param address host and port; of all nodes, with commas, if the client finds the leader itself
   * @param authority the file with the certificate that the server's is checked against; empty
   *     without TLS
   * @param operation what will be started
   */
  void open(String address, String authority, Operation operation, Ended ended) throws Exception;

  /** Puts a key that may not exist yet. */
  default void fill(int slot, byte[] key, byte[] value) throws Exception {
    start(slot, Operation.PUT, key, value);
  }

  /**
   * Starts an operation, and does not wait.
   *
   * @param slot has one operation at a time
   * @param value for those that write
   */
  void start(int slot, Operation operation, byte[] key, byte[] value) throws Exception;

  /** Sends what was started so far; who starts from {@code ended} need not call it. */
  default void flush() throws Exception {}

  /** Disconnects, when no operation is under way. */
  void close() throws Exception;
}
