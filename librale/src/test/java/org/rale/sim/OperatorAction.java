package org.rale.sim;

/** The operator's actions, including mistakes. */
enum OperatorAction {
  TRANSFER,
  ADD,
  REMOVE,
  REMOVE_LEADER,
  /** A disk is lost, and the node comes up with an empty one. */
  EMPTY_DISK,
  /** A member fails permanently and is replaced under the same id: REMOVE, an empty disk, ADD. */
  REPLACE,
  /** A member is replaced while another is unreachable. */
  REPLACE_MEANWHILE,
  /** One node shuts down gracefully and restarts. */
  RESTART,
  /** All nodes restart, one at a time. */
  ROLLING_RESTART,
  /** An old copy of cluster.db is put back. */
  OLD_COPY,
  /** A copy of a node's disk is started on another computer, beside the node. */
  CLONE,
  /** A computer that was replaced is switched on again, for a while. */
  RETIRED
}
