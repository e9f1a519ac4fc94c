package org.rale.process.bench;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;

/** A blocking connection for ASCII text, which reads long replies in bulk. */
final class LineSocket implements AutoCloseable {
  private static final int TIMEOUT_MS = 60_000;

  private final Socket socket;
  private final BufferedReader in;

  LineSocket(String address) throws IOException {
    socket = new Socket(address.split(":")[0], Integer.parseInt(address.split(":")[1]));
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(TIMEOUT_MS);
    in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
  }

  void write(String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(ISO_8859_1));
  }

  String readLine() throws IOException {
    String line = in.readLine();
    if (line == null) {
      throw new EOFException("the node closed the connection");
    }
    return line;
  }

  String read(int length) throws IOException {
    char[] text = new char[length];
    for (int done = 0, count; done < length; done += count) {
      count = in.read(text, done, length - done);
      if (count < 0) {
        throw new EOFException("the node closed the connection");
      }
    }
    return new String(text);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
