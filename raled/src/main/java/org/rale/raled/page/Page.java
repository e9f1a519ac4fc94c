package org.rale.raled.page;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.http.Route;
import org.rale.raled.io.CachedValue;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.io.Workers;
import org.rale.raled.members.MemberStatuses;
import org.rale.replica.ClusterView;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the page and its resources. The cost does not depend on the number of viewers: the cluster
 * is polled at most once a second, and only while the page is being viewed.
 */
public final class Page implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Page.class);

  private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final String HTML = "text/html; charset=utf-8";

  /** No resources from other origins, no inline scripts, and no framing. */
  private static final String CONTENT_SECURITY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
          + " base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  private final ThreadPoolExecutor threads = Workers.pool("rale-page", 1, Workers.UNBOUNDED);
  private final CachedValue<State> recent;
  private final Map<String, Route> routes;

  /** The rendered page, with its HTTP status. */
  private record State(HttpResponseStatus status, String title, String body) {}

  /**
   * @param view the node's view of its cluster
   */
  public Page(
      RequestHandler requests,
      Supplier<ClusterView> view,
      NodeConfig config,
      MemberStatuses others) {
    Collector collector = new Collector(requests, view, config, others);
    this.recent =
        new CachedValue<>(() -> state(collector, config.nodeName()), RECENT_NANOS, threads);
    String style = resource("style.css");
    String script = resource("script.js");
    CRC32 version = new CRC32();
    version.update((style + script).getBytes(StandardCharsets.UTF_8));
    String[] shell =
        resource("page.html")
            .replace("{version}", Long.toHexString(version.getValue()))
            .split("\\{title}|\\{body}", -1);
    Function<State, String> whole =
        state -> shell[0] + new Html().add("{}", state.title) + shell[1] + state.body + shell[2];
    this.routes =
        Map.of(
            "/", live(whole),
            "/page/live", live(State::body),
            "/page/style.css", file(style, "text/css; charset=utf-8"),
            "/page/script.js", file(script, "text/javascript; charset=utf-8"),
            "/page/icon.svg", file(resource("icon.svg"), "image/svg+xml"));
  }

  /** The route of a path, or null. */
  public @Nullable Route route(String path) {
    return routes.get(path);
  }

  /** A bug here must break the page, not the node. */
  private static State state(Collector collector, String name) {
    try {
      Overview overview = collector.collect();
      if (overview != null) {
        OverviewHtml.Rendered rendered = OverviewHtml.render(overview);
        return new State(HttpResponseStatus.OK, rendered.title(), rendered.body());
      }
    } catch (RuntimeException | Error e) {
      FatalErrors.reportIfError(e);
      log.error("could not render the page", e);
    }
    String what = name + " does not answer";
    return new State(
        HttpResponseStatus.SERVICE_UNAVAILABLE,
        what,
        new Html()
            .add(
                "<section class=\"answer broken\"><h1>{}</h1><p>It is starting, stopping or"
                    + " overloaded. See its log, or open this page on another node.</p></section>",
                what)
            .toString());
  }

  private Route live(Function<State, String> body) {
    return Route.get((_, answer) ->
        recent
            .get()
            .thenAcceptAsync(
                state -> answer.whole(state.status, headers(HTML, "no-store"), body.apply(state)),
                answer.session()::execute));
  }

  /** A new version of the program has other addresses for its files, so browsers may keep them. */
  private static Route file(String content, String type) {
    return Route.get((_, answer) ->
        answer.whole(HttpResponseStatus.OK, headers(type, "max-age=31536000, immutable"), content));
  }

  private static HttpHeaders headers(String type, String caching) {
    return new DefaultHttpHeaders()
        .set(HttpHeaderNames.CONTENT_TYPE, type)
        .set(HttpHeaderNames.CACHE_CONTROL, caching)
        .set(HttpHeaderNames.CONTENT_SECURITY_POLICY, CONTENT_SECURITY)
        .set("x-content-type-options", "nosniff")
        .set(HttpHeaderNames.X_FRAME_OPTIONS, "DENY")
        .set("referrer-policy", "no-referrer");
  }

  private static String resource(String name) {
    try (InputStream in = Page.class.getResourceAsStream(name)) {
      return new String(Objects.requireNonNull(in, name).readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Stops the thread. Called after the port has been closed. */
  @Override
  public void close() {
    threads.shutdownNow();
  }
}
