package org.rale.pg.store;

import java.io.Closeable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.client.connection.ServerRing;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.tls.RenewableTls;
import org.rale.client.tls.TlsFiles;
import org.rale.pg.config.StoreSettings;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Sends requests to one endpoint until that fails, and then to the next. Only one thread may send.
 */
public final class StoreChannel implements ClusterStore.Channel, Closeable {
  private final ServerRing<Endpoint> endpoints;
  private final Consumer<String> warnings;
  private volatile boolean firstWorks;
  private boolean served;

  /**
   * @param warnings is told of each misconfigured endpoint that was passed over for a working one
   */
  public StoreChannel(StoreSettings settings, Consumer<String> warnings) {
    TlsFiles files = settings.tls();
    RenewableTls tls = files == null ? null : new RenewableTls(files);
    List<Endpoint> all = new ArrayList<>();
    for (String name : settings.endpoints()) {
      all.add(new Endpoint(name, tls, settings.login()));
    }
    this.endpoints = new ServerRing<>(all);
    this.warnings = warnings;
  }

  @Override
  public Response ask(Request request) throws Failure {
    for (Endpoint endpoint : endpoints()) {
      if (!endpoint.equals(inUse())) {
        endpoint.closeIfStale();
      }
    }
    if (firstWorks) {
      firstWorks = false;
      if (!endpoints.isAtFirst()) {
        inUse().close();
        endpoints.rewind();
      }
    }
    List<String> silent = new ArrayList<>();
    List<String> misconfigured = new ArrayList<>();
    served = false;
    Response response =
        endpoints.tryEach(
            (endpoint, remaining) -> attempt(endpoint, request, silent, misconfigured));
    if (response == null) {
      // The first endpoint is the nearest, so it is preferred when the cluster comes back.
      endpoints.rewind();
      throw failure(
          ErrorCode.NO_LEADER,
          misconfigured.isEmpty()
              ? "no raled answers with a quorum; check that raled is running, and that the setting"
                  + " rale is correct ("
                  + String.join("; ", silent)
                  + ")"
              : misconfigured.getFirst());
    }
    served = true;
    for (String problem : misconfigured) {
      warnings.accept(problem + "; using " + inUse().name() + " instead");
    }
    if (response instanceof Response.Failed failed) {
      throw failure(failed.code(), "raled refuses: " + failed.text());
    }
    return response;
  }

  /**
   * Returns null to try the next endpoint. A change that may have been made is never sent again.
   */
  private @Nullable Response attempt(
      Endpoint endpoint, Request request, List<String> silent, List<String> misconfigured)
      throws Failure {
    try {
      return endpoint.askIfReachable(request);
    } catch (Endpoint.Unusable e) {
      if (e.uncertain && !request.isRead()) {
        endpoints.advance();
        throw failure(
            ErrorCode.UNKNOWN_OUTCOME, "the change was not acknowledged (" + e.getMessage() + ")");
      }
      (e.misconfigured ? misconfigured : silent).add(e.getMessage());
      return null;
    }
  }

  /**
   * Makes the next request return to the first endpoint, if that works again. Another endpoint may
   * be on the primary's machine, and would delay a failover. Any thread may call this.
   */
  public void tryFirst(String cluster) {
    if (!endpoints.isAtFirst() && EndpointCheck.isPrompt(endpoints().getFirst(), cluster)) {
      firstWorks = true;
    }
  }

  private static Failure failure(ErrorCode code, String message) {
    return Failure.of(ExitCode.FAILED, code, message, List.of(), null);
  }

  @Override
  public @Nullable Object connection() {
    return served ? inUse().connection() : null;
  }

  Endpoint inUse() {
    return endpoints.current();
  }

  List<Endpoint> endpoints() {
    return endpoints.all();
  }

  @Override
  public void close() {
    for (Endpoint endpoint : endpoints()) {
      endpoint.close();
    }
  }
}
