package org.rale.raled;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raled.EmbeddedNode.NAT;
import static org.rale.raled.EmbeddedNode.STRANGER;

import com.google.protobuf.Empty;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.rale.raled.EmbeddedNode.Connection;
import org.rale.raled.auth.CheapHashes;
import org.rale.raled.etcd.proto.WatchCreateRequest;
import org.rale.raled.etcd.proto.WatchRequest;

/** A node with the default settings, and clients on other machines. */
@ExtendWith(CheapHashes.class)
class UntrustedClientsTest {
  /** A valid value for each word in a command's usage, and for each member of its JSON form. */
  private static final Map<String, String> NUMBERS =
      Map.of(
          "revision",
          "1",
          "ttl",
          "5000",
          "ttl_ms",
          "5000",
          "lease",
          "1",
          "id",
          "2",
          "node_id",
          "2",
          "rale_port",
          "7400",
          "dstore_port",
          "7401");

  private static final Map<String, String> TEXTS =
      Map.of(
          "key",
          "k",
          "value",
          "v",
          "user",
          "eve",
          "password",
          "e1",
          "role",
          "admin",
          "name",
          "n2",
          "ip",
          OwnAddress.TEXT,
          "READ|WRITE|READWRITE",
          "READ",
          "right",
          "read",
          "start",
          "k");

  private static final Map<String, String> MORE_MEMBERS =
      Map.of(
          "JOIN", ",\"secret\":\"s\",\"machine\":\"m\"",
          "TXN", ",\"then\":[{\"command\":\"GET\",\"key\":\"k\"}]");

  /** What operate/SECURITY.md lists as needing no login. */
  private static final Set<String> OPEN_COMMANDS =
      Set.of("PING", "KEEP_ALIVE", "HELP", "QUIT", "RESERVE");

  private static final Pattern OPEN_PATHS =
      Pattern.compile("/(health|ready|leader|version|livez.*|readyz.*)");
  private static final Set<String> OPEN_METHODS =
      Set.of("etcdserverpb.Auth/AuthStatus", "etcdserverpb.Cluster/MemberList");

  /** These are refused for what they lack, whatever the address. */
  private static final Map<String, String> OTHER_REFUSALS =
      Map.of(
          "AUTH", "there is no user eve",
          "JOIN", "JOIN needs TLS",
          "STOP", "only over the control socket",
          "etcdserverpb.Auth/Authenticate", "authentication failed");

  private static final String REFUSAL =
      NAT + " is neither a member's address nor in trusted_networks";

  @TempDir Path directory;
  private final SoftAssertions replies = new SoftAssertions();
  private EmbeddedNode node;

  @BeforeEach
  void start() throws Exception {
    node = new EmbeddedNode(directory, 1);
    node.set("RALE_HTTP_PORT", node.httpPort).start().add(node);
    node.done("PUT k hunter2");
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void S_26_everyCommandOfEveryProtocolIsRefused() throws Exception {
    // First, because a host that has used its share of time may send only short requests.
    assertThat(http("POST /v3/kv/put", "", " ".repeat(20_000) + "{}")).contains(REFUSAL);
    Object[] verbs = Class.forName("org.rale.protocol.Verb").getEnumConstants();
    assertThat(verbs).hasSizeGreaterThan(40);
    for (Object verb : verbs) {
      tryCommand(verb);
    }
    Map<String, String> etcd =
        field(Class.forName("org.rale.raled.etcd.json.JsonPaths"), null, "METHODS");
    for (Map.Entry<String, String> call : etcd.entrySet()) {
      String body = call.getKey().equals("/v3/watch") ? "{\"create_request\":{}}" : "{}";
      judge(call.getValue(), http("POST " + call.getKey(), "", body));
    }
    for (String method : Set.copyOf(etcd.values())) {
      tryGrpc(method);
    }
    tryPages();
    replies.assertAll();

    assertThat(node.ask("GET k")).contains("hunter2");
    assertThat(node.ask("STATUS"))
        .contains("cluster_size=1,", " keys=1,")
        .doesNotContain("hosts_without_login");
  }

  private void tryCommand(Object verb) throws Exception {
    String name = verb.toString();
    String usage = field(verb.getClass(), verb, "usage");
    if (!usage.contains("(in JSON)")) {
      StringBuilder line = new StringBuilder();
      for (String word : usage.split(" \\[", 2)[0].split(" ", -1)) {
        line.append(NUMBERS.getOrDefault(word, TEXTS.getOrDefault(word, word))).append(' ');
      }
      judge(name, node.askFrom(NAT, line.toString().strip()));
    }
    List<?> members = field(verb.getClass(), verb, "members");
    if (members.isEmpty() && !usage.equals(name)) {
      // It has no JSON form.
      return;
    }
    StringBuilder json = new StringBuilder("{\"command\":\"" + name + "\"");
    for (Object each : members) {
      String member = each.toString().toLowerCase(Locale.ROOT);
      if (NUMBERS.containsKey(member)) {
        json.append(",\"%s\":%s".formatted(member, NUMBERS.get(member)));
      } else if (TEXTS.containsKey(member)) {
        json.append(",\"%s\":\"%s\"".formatted(member, TEXTS.get(member)));
      }
    }
    judge(name, node.askFrom(NAT, json + MORE_MEMBERS.getOrDefault(name, "") + "}"));
  }

  private void tryGrpc(String method) throws InterruptedException {
    var loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(OwnAddress.TEXT, node.httpPort)
            .usePlaintext()
            .proxyDetector(target -> null)
            .eventLoopGroup(loop)
            .channelType(NioSocketChannel.class)
            .build();
    try {
      judge(method, grpc(channel, method));
    } finally {
      channel.shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
      loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();
    }
  }

  /** Returns the first answer or the error. An empty message is valid for every method. */
  private static String grpc(ManagedChannel channel, String method) {
    WatchRequest.Builder request = WatchRequest.newBuilder();
    if (method.endsWith("/Watch")) {
      request.setCreateRequest(WatchCreateRequest.getDefaultInstance());
    }
    var descriptor =
        MethodDescriptor.newBuilder(
                ProtoUtils.marshaller(WatchRequest.getDefaultInstance()),
                ProtoUtils.marshaller(Empty.getDefaultInstance()))
            .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
            .setFullMethodName(method)
            .build();
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(30, TimeUnit.SECONDS);
    try {
      return "200 OK "
          + ClientCalls.blockingServerStreamingCall(channel, descriptor, options, request.build())
              .next()
              .toByteString()
              .toStringUtf8();
    } catch (StatusRuntimeException e) {
      return e.getMessage();
    }
  }

  /** The routes are switches, so their paths are taken from the sources. */
  private void tryPages() throws IOException {
    Pattern literal = Pattern.compile("(PATH \\+ )?\"([\\w./-]+)\"");
    Set<String> paths = new TreeSet<>(Set.of("/api/v1/nodes/1"));
    try (Stream<Path> files = Files.walk(Path.of("src/main/java/org/rale/raled"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String source = Files.readString(file);
        if (source.contains("Route.")) {
          literal
              .matcher(source)
              .results()
              .map(found -> (found.group(1) == null ? "" : "/api/v1/") + found.group(2))
              .filter(path -> path.startsWith("/"))
              .forEach(paths::add);
        }
      }
    }
    Set<String> refused = new TreeSet<>();
    for (String path : paths) {
      for (String method : List.of("GET", "POST", "DELETE")) {
        String answer = http(method + " " + path, "", "");
        if (!OPEN_PATHS.matcher(path).matches() && !answer.matches("(?s)HTTP/1.1 40[45] .*")) {
          replies
              .assertThat(answer)
              .as("%s %s", method, path)
              .startsWith("HTTP/1.1 401 ")
              .contains(REFUSAL);
          refused.add(path);
        }
      }
    }
    assertThat(refused).contains("/", "/metrics", "/page/live", "/api/v1/shutdown");
  }

  private void judge(String command, String reply) {
    if (OPEN_METHODS.contains(command)) {
      replies.assertThat(reply).as(command).contains("200 OK");
    } else if (OPEN_COMMANDS.contains(command)) {
      replies.assertThat(String.valueOf(reply)).as(command).doesNotContain("login,", "hunter2");
    } else {
      replies.assertThat(reply).as(command).contains(OTHER_REFUSALS.getOrDefault(command, REFUSAL));
    }
  }

  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  private static <T> T field(Class<?> type, Object owner, String name) throws Exception {
    Field field = type.getDeclaredField(name);
    field.setAccessible(true);
    return (T) field.get(owner);
  }

  /** Returns the whole answer, or as much of a watch as says that it was cancelled. */
  private String http(String request, String headers, String body) throws IOException {
    try (Connection connection = new Connection(NAT, node.httpPort)) {
      connection.send(
          "%s HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n%sContent-Length: %d\r\n\r\n%s"
              .formatted(request, headers, body.length(), body));
      StringBuilder answer = new StringBuilder();
      for (String line; answer.indexOf("cancel") < 0 && (line = connection.read()) != null; ) {
        answer.append(line).append('\n');
      }
      return answer.toString();
    }
  }

  @Test
  void reloadAdmitsAndRefusesOpenConnections() throws Exception {
    try (Connection client = node.connect(STRANGER)) {
      assertThat(client.ask("GET k")).contains("\"trusted_networks = " + STRANGER + "\"");
      assertThat(node.ask("STATUS")).contains("hosts_refused=" + STRANGER + " (");

      node.set("RALE_TRUSTED_NETWORKS", "127.0.0.2/31");
      assertThat(client.ask("GET k")).contains("hunter2");
      assertThat(node.ask("STATUS"))
          .doesNotContain("hosts_refused")
          .contains("hosts_without_login=" + STRANGER);
      assertThat(node.askFrom(NAT, "GET k")).contains(REFUSAL);

      node.set("RALE_TRUSTED_NETWORKS", "");
      assertThat(client.ask("GET k")).contains("trusted_networks");
    }
  }

  @Test
  void wholeInternetCanBeTrustedButNotWithRequireAuth() throws Exception {
    node.set("RALE_TRUSTED_NETWORKS", "0.0.0.0/0, ::/0");
    assertThat(node.askFrom(STRANGER, "GET k")).contains("hunter2");
    assertThat(http("GET /metrics", "", "")).startsWith("HTTP/1.1 200 ");

    node.set("RALE_REQUIRE_AUTH", true);
    for (String host : List.of(STRANGER, OwnAddress.TEXT)) {
      assertThat(node.askFrom(host, "GET k"))
          .contains("needs a login")
          .doesNotContain("trusted_networks");
    }
  }

  @Test
  void S_26_nodeThatHasLostItsDiskSendsClientsToAnotherNode() throws Exception {
    node.close();
    node = new EmbeddedNode(Files.createDirectory(directory.resolve("empty")), 1);
    node.set("RALE_HTTP_PORT", node.httpPort).start();

    assertThat(node.askFrom(NAT, "{\"command\":\"STATUS\"}")).contains("NOT_MEMBER", REFUSAL);
    assertThat(http("POST /v3/kv/range", "", "{\"key\":\"aw==\"}")).startsWith("HTTP/1.1 503 ");
    assertThat(node.askFrom(NAT, "ADD 1 n1 " + OwnAddress.TEXT + " 7400 7401")).contains(REFUSAL);
    assertThat(node.ask("STATUS")).contains("state=no_cluster");
  }

  @Test
  void ownMachineNeedsNoLogin() {
    assertThat(node.askFrom(OwnAddress.TEXT, "GET k")).contains("hunter2");
  }

  @Test
  void userAtAnUntrustedAddressHasOnlyTheRightsOfItsRoles() throws Exception {
    node.done("ROLE ADD jobs");
    node.done("ROLE GRANT jobs READWRITE jobs/");
    node.done("USER ADD bob b1 jobs");
    try (Connection bob = node.connect(STRANGER)) {
      assertThat(bob.ask("AUTH bob b1")).startsWith("OK");
      assertThat(bob.ask("PUT jobs/1 x")).startsWith("OK");
      assertThat(bob.ask("GET k")).contains("user bob may not read key k");
      assertThat(bob.ask("USER GRANT bob admin")).contains("user bob is not an administrator");
    }
    String withLogin = "{\"command\":\"GET\",\"key\":\"jobs/1\",\"auth\":\"bob:%s\"}";
    assertThat(node.askFrom(STRANGER, withLogin.formatted("b1"))).contains("\"value\":\"x\"");
    assertThat(node.askFrom(STRANGER, withLogin.formatted("b2"))).contains("FORBIDDEN");

    String basic =
        "Authorization: Basic "
            + Base64.getEncoder().encodeToString("bob:b1".getBytes(UTF_8))
            + "\r\n";
    assertThat(http("GET /metrics", basic, "")).startsWith("HTTP/1.1 200 ");
    assertThat(http("GET /", basic, "")).startsWith("HTTP/1.1 403 ");
    assertThat(http("POST /v3/kv/range", basic, "{\"key\":\"aw==\"}"))
        .contains("permission denied");
    assertThat(http("POST /v3/auth/authenticate", "", "{\"name\":\"bob\",\"password\":\"b1\"}"))
        .contains("\"token\"");
  }
}
