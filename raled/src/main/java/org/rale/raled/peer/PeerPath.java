package org.rale.raled.peer;

import org.rale.request.PathInfo;

/**
 * The current paths to one node, for the log.
 *
 * @param datagrams whether datagrams have recently passed in both directions
 * @param link which link is in use: "dialled" by this node, "accepted" from the other one, or
 *     "none"
 * @param queuedBytes the bytes that wait on that link
 * @param measured the path that election and heartbeat messages take, with its measurements
 */
record PeerPath(int nodeId, boolean datagrams, String link, long queuedBytes, PathInfo measured) {
  static PeerPath of(Peer peer) {
    Link route = peer.route();
    return new PeerPath(
        peer.nodeId,
        peer.udpPath.works(),
        route == null ? "none" : route.dialled ? "dialled" : "accepted",
        route == null ? 0 : route.queuedBytes(),
        peer.path());
  }

  String describe() {
    String tcp =
        link.equals("none") ? "no link" : "link " + link + ", " + queuedBytes + " bytes queued";
    String udp = datagrams ? "datagrams pass" + measurements() : "no datagrams";
    return "node " + nodeId + ": " + tcp + ", " + udp;
  }

  private String measurements() {
    if (measured.rttMicros() == PathInfo.UNKNOWN) {
      return "";
    }
    return " (round trip "
        + PathInfo.thousandths(measured.rttMicros())
        + " ms, +- "
        + PathInfo.thousandths(measured.rttDeviationMicros())
        + ")";
  }
}
