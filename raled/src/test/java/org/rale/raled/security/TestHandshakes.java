package org.rale.raled.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.File;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** TLS connections in memory. */
public final class TestHandshakes {
  private TestHandshakes() {}

  /**
   * Returns the node's end of a connection whose handshake has succeeded.
   *
   * @param name of the client's certificate; null if it has none
   */
  public static Channel accepted(
      SecurityContext node, TestCertificates files, @Nullable String name) throws SSLException {
    SslContextBuilder builder =
        SslContextBuilder.forClient()
            .sslProvider(SslProvider.JDK)
            .endpointIdentificationAlgorithm(null)
            .trustManager(files.file("ca.crt").toFile());
    if (name != null) {
      File certificate = files.file(name + ".crt").toFile();
      builder.keyManager(certificate, files.file(name + ".key").toFile());
    }
    EmbeddedChannel client =
        new EmbeddedChannel(builder.build().newHandler(ByteBufAllocator.DEFAULT));
    SslHandler handler = new SslHandler(node.tls().orElseThrow().accepting(client, false).engine());
    EmbeddedChannel server = new EmbeddedChannel(handler);
    boolean any = true;
    while (any) {
      any = pass(client, server) || pass(server, client);
    }
    assertThat(handler.handshakeFuture().isSuccess()).isTrue();
    client.finishAndReleaseAll();
    return server;
  }

  private static boolean pass(EmbeddedChannel from, EmbeddedChannel to) {
    Object bytes = from.readOutbound();
    if (bytes != null) {
      to.writeInbound(bytes);
    }
    return bytes != null;
  }
}
