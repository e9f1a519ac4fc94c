package org.rale.process;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Headless Chromium, controlled through the DevTools protocol. */
final class Browser implements AutoCloseable {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final HttpClient client = HttpClient.newHttpClient();
  private final Process process;
  private final String address;

  private Browser(Process process, String address) {
    this.process = process;
    this.address = address;
  }

  /** The program, if it is on the path. */
  static Optional<Path> program() {
    return Stream.of(System.getenv("PATH").split(Pattern.quote(File.pathSeparator)))
        .map(directory -> Path.of(directory, "chromium"))
        .filter(Files::isExecutable)
        .findFirst();
  }

  /**
   * @param home an empty directory for its profile
   */
  static Browser start(Path program, Path home) throws IOException {
    List<String> command = new ArrayList<>(List.of(program.toString(), "--headless"));
    command.addAll(List.of("--disable-gpu", "--disable-quic", "--no-first-run"));
    command.addAll(List.of("--disable-background-networking", "--disable-component-update"));
    command.addAll(List.of("--disable-sync", "--remote-debugging-port=0"));
    command.add("--user-data-dir=" + home);
    if (Files.getAttribute(Path.of("/proc/self"), "unix:uid").equals(0)) {
      // Chromium refuses to start as root otherwise.
      command.add("--no-sandbox");
    }
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(home.resolveSibling("chromium.log").toFile())
            .start();
    Path port = home.resolve("DevToolsActivePort");
    try {
      Until.holds("chromium listens", () -> Files.readAllLines(port).size() == 2);
      return new Browser(process, "http://127.0.0.1:" + Files.readAllLines(port).get(0));
    } catch (IOException | RuntimeException | Error e) {
      process.destroyForcibly();
      throw e;
    }
  }

  /** Opens an empty tab. */
  Tab open() throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(address + "/json/new?about:blank"))
            .method("PUT", HttpRequest.BodyPublishers.noBody())
            .build();
    JsonNode tab = JSON.readTree(client.send(request, BodyHandlers.ofString()).body());
    return new Tab(client, URI.create(tab.get("webSocketDebuggerUrl").asString()));
  }

  @Override
  public void close() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly().onExit().join();
  }

  /** A tab. */
  static final class Tab {
    private final Map<Integer, CompletableFuture<JsonNode>> calls = new ConcurrentHashMap<>();
    private final WebSocket socket;
    private int lastCall;

    private Tab(HttpClient client, URI address) {
      socket = client.newWebSocketBuilder().buildAsync(address, new Replies()).join();
    }

    private JsonNode call(String method, Map<String, ?> parameters) throws Exception {
      int id = ++lastCall;
      CompletableFuture<JsonNode> reply = new CompletableFuture<>();
      calls.put(id, reply);
      ObjectNode call = JsonNodeFactory.instance.objectNode().put("id", id).put("method", method);
      call.set("params", JSON.valueToTree(parameters));
      socket.sendText(call.toString(), true);
      JsonNode message = reply.get(Until.PATIENCE.toSeconds(), TimeUnit.SECONDS);
      if (message.has("error")) {
        throw new AssertionError(method + ": " + message.get("error"));
      }
      return message.get("result");
    }

    /** Navigates to a page, and waits until it has loaded. */
    Tab go(String url) throws Exception {
      call("Page.navigate", Map.of("url", url));
      Until.holds(
          url + " is loaded",
          () -> is("document.readyState === 'complete' && location.href === '" + url + "'"));
      return this;
    }

    /** Disables JavaScript for the following pages. */
    Tab withoutScripts() throws Exception {
      call("Emulation.setScriptExecutionDisabled", Map.of("value", true));
      return this;
    }

    Tab phone() throws Exception {
      call(
          "Emulation.setDeviceMetricsOverride",
          Map.of("width", 360, "height", 740, "deviceScaleFactor", 2, "mobile", true));
      return this;
    }

    /** The value of an expression of JavaScript. */
    JsonNode value(String expression) throws Exception {
      JsonNode reply =
          call("Runtime.evaluate", Map.of("expression", expression, "returnByValue", true));
      if (reply.has("exceptionDetails")) {
        throw new AssertionError(expression + ": " + reply.get("exceptionDetails"));
      }
      return reply.get("result").path("value");
    }

    boolean is(String condition) throws Exception {
      return value(condition).asBoolean(false);
    }

    /** The text that a reader sees. */
    String text() throws Exception {
      return value("document.body.innerText").asString();
    }

    private final class Replies implements WebSocket.Listener {
      private final StringBuilder text = new StringBuilder();

      @Override
      public CompletionStage<?> onText(WebSocket from, CharSequence part, boolean last) {
        text.append(part);
        if (last) {
          take(text.toString());
          text.setLength(0);
        }
        from.request(1);
        return null;
      }

      private void take(String message) {
        JsonNode reply = JSON.readTree(message);
        CompletableFuture<JsonNode> call = calls.remove(reply.path("id").asInt());
        if (call != null) {
          call.complete(reply);
        }
      }
    }
  }
}
