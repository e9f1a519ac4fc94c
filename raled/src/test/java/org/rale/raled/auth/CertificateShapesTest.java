package org.rale.raled.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.raled.config.ConfigReader;
import org.rale.raled.config.Loaded;
import org.rale.raled.peer.TestNode;
import org.rale.raled.security.Layers;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.security.TestCertificates;
import org.rale.request.Response;
import org.rale.settings.ConfigProblem;
import org.rale.wire.Identity;

/** raled accepts the same certificates as {@code openssl verify}, as a server and as a client. */
@Tag("slow")
class CertificateShapesTest {
  private static final String AUTHORITY = "basicConstraints=critical,CA:TRUE";
  private static final String NAMES = "subjectAltName=IP:127.0.0.1,DNS:db_1.test,DNS:localhost.";

  @TempDir private static Path directory;
  private static TestCertificates files;

  @BeforeAll
  static void issue() {
    files = TestCertificates.make(directory.resolve("ca"), "n1=127.0.0.1");
    for (int level = 1; level <= 11; level++) {
      files.issue("m" + level, level == 1 ? "ca" : "m" + (level - 1), "/CN=m" + level, AUTHORITY);
    }
    files.openssl("genrsa -traditional -out rsa.key 2048");
    files.openssl("genpkey -algorithm ed25519 -out ed.key");
    files.openssl("ecparam -genkey -name secp384r1 -out sec1.key");
    for (String name : List.of("rsa", "ed", "sec1", "leaf")) {
      files.issue(name, "m2", "/CN=" + name, NAMES);
    }
    files.issue("deep", "m11", "/CN=deep", NAMES, "extendedKeyUsage=serverAuth");
    files.issue("other", null, "/CN=other", AUTHORITY);
    files.issue("impostor", "other", "/CN=m2", AUTHORITY);
    files.issue("alone", null, "/CN=alone", NAMES);
    files.issue("ofleaf", "leaf", "/CN=ofleaf", NAMES);
    files.issue("last", "ca", "/CN=last", AUTHORITY + ",pathlen:0");
    files.issue("beyond", "last", "/CN=beyond", AUTHORITY);
    files.issue("toodeep", "beyond", "/CN=toodeep", NAMES);
  }

  private static Loaded load(String certificate, String key, String authorities) throws Exception {
    String text =
        "enable_tls = true\ntls_cert_file = %s\ntls_key_file = %s\ntls_ca_file = %s\n"
            .formatted(files.file(certificate), files.file(key), files.file(authorities));
    return ConfigReader.read(Files.writeString(files.file("conf"), text), Map.of());
  }

  private static String sh(String script) throws Exception {
    Process process = new ProcessBuilder("sh", "-c", script).redirectErrorStream(true).start();
    process.getOutputStream().close();
    return new String(process.getInputStream().readAllBytes(), UTF_8);
  }

  @ParameterizedTest
  @CsvSource({
    "rsa, rsa m2 m1, ca, true",
    "ed, m1 ed m2 ca, ca, true",
    "sec1, sec1 m2 m1 ca, m2, true",
    "leaf, ca m1 m2 leaf, m1, true",
    "leaf, leaf, ca m1 m2, true",
    "leaf, leaf other m2 m2 impostor m1, other ca, true",
    "deep, deep m11 m10 m9 m8 m7 m6 m5 m4 m3 m2 m1, ca, true",
    "alone, alone, alone, true",
    "leaf, leaf, leaf, true",
    "leaf, leaf m2, ca, false",
    "leaf, leaf m2 m1 ca, other, false",
    "leaf, leaf, impostor, false",
    "ofleaf, ofleaf leaf m2, m2, false",
    "ofleaf, ofleaf, leaf, false",
    "toodeep, toodeep beyond last, ca, false",
  })
  void chainIsAcceptedExactlyIfOpensslAcceptsIt(
      String name, String chain, String trusted, boolean valid) throws Exception {
    files.join("chain", chain.split(" "));
    Path trustedFile = files.join("trusted", trusted.split(" "));

    String verdict =
        sh(
            "openssl verify -partial_chain -CAfile %s -untrusted %s %s"
                .formatted(trustedFile, files.file("chain"), files.file(name + ".crt")));
    assertThat(verdict.endsWith(": OK\n")).as(verdict).isEqualTo(valid);

    Loaded loaded = load("chain", name + ".key", "trusted");
    assertThat(loaded.errors().isEmpty()).as("%s", loaded.errors()).isEqualTo(valid);
    if (!valid) {
      return;
    }
    SecurityContext protection = new SecurityContext(loaded.config().orElseThrow().security());
    try (TestNode node = new TestNode(directory, new Identity(7, 1, 1), protection).start()) {
      assertThat(node.ping("127.0.0.1", protection)).isEqualTo(new Response.Pong());
      assertThat(pingAs("db_1.test.", node.dstorePort(), protection)).startsWith("OK: PONG");
    }
  }

  /** Dials the loopback address, and expects the certificate to name {@code host}. */
  private static String pingAs(String host, int port, SecurityContext security) throws Exception {
    EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    CompletableFuture<String> reply = new CompletableFuture<>();
    try {
      new Bootstrap()
          .group(loop)
          .channel(NioSocketChannel.class)
          .handler(
              new ChannelInitializer<>() {
                @Override
                protected void initChannel(Channel channel) {
                  new Layers(security).dial(channel.pipeline(), host, port, Set.of());
                  channel
                      .pipeline()
                      .addLast(
                          new SimpleChannelInboundHandler<ByteBuf>() {
                            @Override
                            protected void channelRead0(ChannelHandlerContext ctx, ByteBuf bytes) {
                              reply.complete(bytes.toString(UTF_8));
                            }
                          });
                }
              })
          .connect("127.0.0.1", port)
          .sync()
          .channel()
          .writeAndFlush(Unpooled.copiedBuffer("PING\n", UTF_8))
          .sync();
      return reply.get(TestNode.DEADLINE_S, TimeUnit.SECONDS);
    } finally {
      loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
  }

  @Test
  void sniHostNameWithUnderscoreOrTrailingDotIsAccepted() throws Exception {
    SecuritySettings security = files.security("n1");
    try (TestNode node =
        new TestNode(directory, new Identity(7, 1, 1), new SecurityContext(security)).start()) {
      for (String name : List.of("db_1.test", "db1.test.")) {
        assertThat(
                sh(
                    "printf 'PING\\nQUIT\\n' | openssl s_client -quiet -servername %s -connect 127.0.0.1:%d"
                        .formatted(name, node.dstorePort())))
            .contains("OK: PONG");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "x509 -in n1.crt -outform DER, binary, n1.key, DER certificate, ''",
    "pkey -in n1.key -outform DER, n1.crt, binary, DER key, ''",
    "pkcs12 -export -in n1.crt -inkey n1.key -passout pass:, binary, binary, PKCS#12, ' -passin"
        + " pass:'",
    "crl2pkcs7 -nocrl -certfile n1.crt, binary, n1.key, PKCS#7, ''",
    "crl2pkcs7 -nocrl -certfile n1.crt -outform DER, binary, n1.key, PKCS#7, ' -inform DER'",
  })
  void fileInUnsupportedFormatLoadsAfterTheSuggestedConversion(
      String making, String certificate, String key, String format, String more) throws Exception {
    files.openssl(making + " -out binary");
    sh("chmod 600 " + files.file("binary"));
    ConfigProblem problem = load(certificate, key, "ca.crt").errors().get(0);
    assertThat(problem.render())
        .startsWith(files.file("binary") + ": error: the file contains no PEM certificate");
    Matcher command = Pattern.compile(format + ": openssl ([^;,]+)").matcher(problem.render());
    assertThat(command.find()).isTrue();
    Files.deleteIfExists(files.file("NEW"));
    files.openssl(command.group(1).replace("FILE", "binary") + more);
    assertThat(
            load(certificate.replace("binary", "NEW"), key.replace("binary", "NEW"), "ca.crt")
                .errors())
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "none, n1.key, ca.crt, tls_cert_file",
    "n1.crt, none, ca.crt, tls_key_file",
    "n1.crt, n1.key, none, tls_ca_file"
  })
  void aMissingFileGetsAHintAboutItsSetting(
      String certificate, String key, String authorities, String setting) throws Exception {
    assertThat(load(certificate, key, authorities).errors())
        .singleElement()
        .extracting(ConfigProblem::hint)
        .asString()
        .startsWith("Correct " + setting);
  }
}
