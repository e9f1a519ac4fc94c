package org.rale.pg.store;

import java.io.Closeable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.rale.pg.config.StoreSettings;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.tls.RenewableTls;
import org.rale.ralectrl.tls.TlsFiles;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Sends requests to one endpoint until that fails, and then to the next. Only one thread may send.
 */
public final class StoreChannel implements ClusterStore.Channel, Closeable {
  private final List<Endpoint> endpoints = new ArrayList<>();
  private final Consumer<String> warnings;
  private volatile int current;
  private volatile boolean firstWorks;

  /**
   * @param warnings is told of each misconfigured endpoint that was passed over for a working one
   */
  public StoreChannel(StoreSettings settings, Consumer<String> warnings) {
    TlsFiles files = settings.tls();
    RenewableTls tls = files == null ? null : new RenewableTls(files);
    for (String name : settings.endpoints()) {
      endpoints.add(new Endpoint(name, tls, settings.login()));
    }
    this.warnings = warnings;
  }

  @Override
  public Response ask(Request request) throws Failure {
    if (firstWorks) {
      firstWorks = false;
      if (current != 0) {
        inUse().close();
        current = 0;
      }
    }
    List<String> silent = new ArrayList<>();
    List<String> misconfigured = new ArrayList<>();
    for (int left = endpoints.size(); left > 0; left--) {
      Endpoint endpoint = inUse();
      Response response;
      try {
        response = endpoint.ask(request, Endpoint.TIMEOUT);
      } catch (Endpoint.Unusable e) {
        endpoint.close();
        current = (current + 1) % endpoints.size();
        if (e.uncertain && !request.isRead()) {
          throw failure(
              ErrorCode.UNKNOWN_OUTCOME,
              "the change was not acknowledged (" + e.getMessage() + ")");
        }
        (e.misconfigured ? misconfigured : silent).add(e.getMessage());
        continue;
      }
      for (String problem : misconfigured) {
        warnings.accept(problem + "; meanwhile " + endpoint.name() + " is used");
      }
      if (response instanceof Response.Failed failed) {
        throw failure(failed.code(), "raled refuses: " + failed.text());
      }
      return response;
    }
    // The first endpoint is the nearest, so it is preferred when the cluster comes back.
    current = 0;
    throw failure(
        ErrorCode.NO_LEADER,
        misconfigured.isEmpty()
            ? "no raled answers with a majority behind it; check that raled runs, and the setting"
                + " rale ("
                + String.join("; ", silent)
                + ")"
            : misconfigured.get(0));
  }

  /**
   * Makes the next request return to the first endpoint, if that works again. Another endpoint may
   * be on the primary's machine, and would delay a failover. Any thread may call this.
   */
  public void tryFirst(String cluster) {
    if (current != 0 && EndpointCheck.problem(endpoints.get(0), cluster).isEmpty()) {
      firstWorks = true;
    }
  }

  /** Returns {@link Failure#sentence}. */
  public static String sentence(Failure failure) {
    return failure.sentence();
  }

  private static Failure failure(ErrorCode code, String message) {
    return Failure.of(ExitCode.FAILED, code, message, List.of(), null);
  }

  Endpoint inUse() {
    return endpoints.get(current);
  }

  List<Endpoint> endpoints() {
    return endpoints;
  }

  @Override
  public void close() {
    for (Endpoint endpoint : endpoints) {
      endpoint.close();
    }
  }
}
