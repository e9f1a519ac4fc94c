package org.rale.raled.etcd.service;

import io.grpc.Context;
import io.netty.channel.local.LocalAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;
import org.rale.raled.auth.Caller;

/** Knows who has sent the call that is being served, wherever its work is done. */
public final class CallerContext {
  private static final Context.Key<Caller> CALLER = Context.key("caller");
  private static final Context.Key<SocketAddress> FROM = Context.key("from");

  private CallerContext() {}

  /** Runs the work on behalf of this caller. */
  public static void run(Caller caller, @Nullable SocketAddress from, Runnable work) {
    with(caller, from).run(work);
  }

  static Context with(Caller caller, @Nullable SocketAddress from) {
    return Context.current()
        .withValues(CALLER, caller, FROM, from == null ? LocalAddress.ANY : from);
  }

  static boolean isKnown() {
    return CALLER.get() != null;
  }

  /** Returns who has sent the current call. */
  static Caller caller() {
    Caller caller = CALLER.get();
    return caller == null ? Caller.NOBODY : caller;
  }

  /** Returns where the current call comes from. */
  static SocketAddress from() {
    SocketAddress from = FROM.get();
    return from == null ? LocalAddress.ANY : from;
  }
}
