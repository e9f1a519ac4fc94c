package org.rale.pg.server.session;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import javax.net.ssl.SSLSocket;
import org.postgresql.ssl.NonValidatingFactory;

/**
 * A value for pgjdbc's sslfactory. It accepts any certificate, offers none, and keeps Java's time
 * zone out of the login.
 */
public final class FixedTimeZoneFactory extends NonValidatingFactory {
  /** pgjdbc calls this by reflection. */
  public FixedTimeZoneFactory() throws GeneralSecurityException {
    super("");
  }

  @Override
  public Socket createSocket(Socket plain, String host, int port, boolean autoClose)
      throws IOException {
    return new FixedTimeZoneSocket((SSLSocket) super.createSocket(plain, host, port, autoClose));
  }
}
