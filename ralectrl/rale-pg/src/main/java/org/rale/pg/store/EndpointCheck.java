package org.rale.pg.store;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.bytes.Bytes;
import org.rale.client.connection.Deadline;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/** Finds the endpoints of the setting rale that would not help if the one in use failed. */
public final class EndpointCheck {
  private EndpointCheck() {}

  /**
   * Reads a key through each endpoint, on a new connection. Any thread may call this.
   *
   * @return a warning for each endpoint that failed, by endpoint
   */
  public static Map<String, Problem> unusable(StoreChannel channel, String cluster) {
    Map<String, Problem> warnings = new LinkedHashMap<>();
    for (Endpoint each : channel.endpoints()) {
      Endpoint copy = each.copy();
      problem(copy, cluster).ifPresent(problem -> warnings.put(each.name(), problem));
      each.checkedBy(copy);
    }
    return warnings;
  }

  /** Returns whether a new connection to the endpoint would serve an exchange in time. */
  static boolean isPrompt(Endpoint each, String cluster) {
    try (Endpoint endpoint = each.copy()) {
      Deadline inTime = Deadline.in(Endpoint.TIMEOUT);
      endpoint.connectPatiently();
      return !inTime.isOver() && problem(endpoint, cluster).isEmpty();
    } catch (Endpoint.Unusable e) {
      return false;
    }
  }

  /** Returns why a read through the endpoint fails; empty if it succeeds. Closes it. */
  private static Optional<Problem> problem(Endpoint endpoint, String cluster) {
    Request read =
        new Request.Get(Bytes.utf8(ClusterStore.prefix(cluster) + Key.PRIMARY.path()), false);

    try (endpoint) {
      if (endpoint.ask(read, Endpoint.TIMEOUT) instanceof Response.Failed failed
          && failed.code() != ErrorCode.KEY_NOT_FOUND) {
        return failure(endpoint.name() + ": it refuses: " + failed.text(), "");
      }
    } catch (Endpoint.Unusable e) {
      return failure(
          String.valueOf(e.getMessage()),
          e.misconfigured
              ? ""
              : endpoint.hasAnswered()
                  ? "it runs, but cannot serve: run ralectrl DOCTOR"
                  : "start that machine and its raled or, if the address is wrong, correct the"
                      + " setting \"rale\"");
    }
    return Optional.empty();
  }

  private static Optional<Problem> failure(String addressAndReason, String hint) {
    return Optional.of(
        Problem.of(
            ProblemCode.STORE_ENDPOINT_UNUSABLE, "raled is unusable at " + addressAndReason, hint));
  }

  /** Returns a warning if there is only one endpoint, although raled has more members. */
  public static Optional<Problem> withoutSpare(StoreChannel channel) {
    if (channel.endpoints().size() > 1) {
      return Optional.empty();
    }
    try (Endpoint endpoint = channel.inUse().copy()) {
      return endpoint.ask(new Request.ListNodes(), Endpoint.TIMEOUT) instanceof Response.Nodes list
              && list.nodes().size() > 1
          ? Optional.of(
              Problem.of(
                  ProblemCode.STORE_SINGLE_ENDPOINT,
                  "the setting rale names one of "
                      + list.nodes().size()
                      + " members of raled, so this server can't accept writes while that member is"
                      + " down",
                  "add the addresses of the others"))
          : Optional.empty();
    } catch (Endpoint.Unusable e) {
      // This user may not list the members, or the endpoint is reported as unusable.
      return Optional.empty();
    }
  }
}
