package org.rale.proc;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Handles signals instead of letting them end this program, until it is closed.
 *
 * <p>The only API for this is {@code sun.misc.Signal}. The code calls it by reflection, because
 * javac warns at every direct use. A signal that was ignored when this program started, such as HUP
 * under nohup, stays ignored, also in its children.
 */
public final class SignalHandlers implements AutoCloseable {
  /** The signals that ask a program to end, with their numbers, which are the same everywhere. */
  public static final Map<String, Integer> ENDING = Map.of("HUP", 1, "INT", 2, "TERM", 15);

  private final Class<?> handlerType;
  private final Class<?> signalType;
  private final Method handle;
  private final Deque<Replaced> replaced = new ArrayDeque<>();

  private record Replaced(String name, @Nullable Object handler) {}

  public SignalHandlers() {
    try {
      signalType = Class.forName("sun.misc.Signal");
      handlerType = Class.forName("sun.misc.SignalHandler");
      handle = signalType.getMethod("handle", signalType, handlerType);
    } catch (ReflectiveOperationException e) {
      throw noSignals(e);
    }
  }

  /**
   * @param name the signal without "SIG"
   * @param action runs for each signal, in a thread of its own
   */
  public void on(String name, Runnable action) {
    Object handler =
        Proxy.newProxyInstance(
            handlerType.getClassLoader(),
            new Class<?>[] {handlerType},
            (_, _, _) -> {
              // The JVM only calls the method "handle".
              action.run();
              return null;
            });
    replaced.push(new Replaced(name, handle(name, handler)));
  }

  /** Returns the number that a signal, named without "SIG", has on this processor. */
  public static int number(String name) {
    try {
      Class<?> type = Class.forName("sun.misc.Signal");
      Object signal = type.getConstructor(String.class).newInstance(name);
      return (int) type.getMethod("getNumber").invoke(signal);
    } catch (ReflectiveOperationException e) {
      throw noSignals(e);
    }
  }

  private @Nullable Object handle(String name, @Nullable Object handler) {
    try {
      Object signal = signalType.getConstructor(String.class).newInstance(name);
      return handle.invoke(null, signal, handler);
    } catch (ReflectiveOperationException e) {
      throw noSignals(e);
    }
  }

  private static IllegalStateException noSignals(ReflectiveOperationException e) {
    return new IllegalStateException(
        "this Java runtime does not support signal handlers: " + e.getMessage(), e);
  }

  @Override
  public void close() {
    while (!replaced.isEmpty()) {
      Replaced last = replaced.pop();
      handle(last.name(), last.handler());
    }
  }
}
