package org.rale.raled.etcd.service;

import io.grpc.Attributes;
import io.grpc.Context;
import java.util.Objects;
import org.rale.raled.session.Client;

/** The client of the call that is being served. grpc's context carries it into all callbacks. */
public final class CurrentClient {
  /** The attribute in which the transport of a call names its client. */
  public static final Attributes.Key<Client> ATTRIBUTE = Attributes.Key.create("client");

  private static final Context.Key<Client> KEY = Context.key("client");

  private CurrentClient() {}

  /** Returns the client that the transport has named, before a token is considered. */
  public static Client of(Attributes call) {
    return Objects.requireNonNull(call.get(ATTRIBUTE), "the call has no client");
  }

  /** Returns a context in which {@link #get} returns this client. */
  public static Context context(Client client) {
    return Context.current().withValue(KEY, client);
  }

  static Client get() {
    return Objects.requireNonNull(KEY.get(), "no call is being served");
  }
}
