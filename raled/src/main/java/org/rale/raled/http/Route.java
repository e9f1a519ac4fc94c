package org.rale.raled.http;

import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import java.util.List;

/**
 * The endpoint of a path.
 *
 * @param methods the methods that the path accepts; empty for all. GET includes HEAD
 */
public record Route(List<HttpMethod> methods, Endpoint endpoint) {
  public Route {
    methods = List.copyOf(methods);
  }

  /** Answers requests. */
  public interface Endpoint {
    /**
     * Called on the connection's event loop, and must not block it.
     *
     * @param request valid during the call
     * @param answer to be completed now, or later on the same event loop
     */
    void serve(FullHttpRequest request, HttpResponder answer);
  }

  public static Route get(Endpoint endpoint) {
    return new Route(List.of(HttpMethod.GET), endpoint);
  }

  public static Route post(Endpoint endpoint) {
    return new Route(List.of(HttpMethod.POST), endpoint);
  }

  /** Takes all methods. */
  public static Route any(Endpoint endpoint) {
    return new Route(List.of(), endpoint);
  }

  boolean takes(HttpMethod asked) {
    return methods.isEmpty()
        || methods.contains(asked)
        || (asked.equals(HttpMethod.HEAD) && methods.contains(HttpMethod.GET));
  }
}
