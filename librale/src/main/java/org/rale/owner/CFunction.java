package org.rale.owner;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.util.Arrays;
import java.util.Optional;

/**
 * A function of the C library that takes up to six integers or pointers, and is not variadic.
 *
 * <p>Java generates classes for each signature that it links, which would delay the start of a
 * short command. So all functions share one signature: 64-bit processors pass such arguments in
 * registers, and a function ignores the registers and the upper halves that it does not declare.
 *
 * <p>The first use of this class makes Java warn, unless native access is enabled.
 */
public final class CFunction {
  private static final int ARGUMENTS = 6;
  private static final MethodHandle CALL = link();
  private static final SymbolLookup LIBRARY = library();
  private static final MemoryLayout STATE = Linker.Option.captureStateLayout();
  private static final long ERRNO_OFFSET =
      STATE.byteOffset(MemoryLayout.PathElement.groupElement("errno"));

  private final String name;
  private final MemorySegment address;

  /**
   * @param register all 64 bits of the result, for a function that returns a pointer
   * @param errno has a meaning only if the result says so
   */
  public record Result(long register, int errno) {
    /** The result of a function that returns an int, which leaves the upper half undefined. */
    public int value() {
      return (int) register;
    }
  }

  private CFunction(String name, MemorySegment address) {
    this.name = name;
    this.address = address;
  }

  @SuppressWarnings("restricted")
  private static MethodHandle link() {
    if (ADDRESS.byteSize() != Long.BYTES) {
      throw new UnsatisfiedLinkError("RALE needs a 64-bit Java to call the C library");
    }
    MemoryLayout[] arguments = new MemoryLayout[ARGUMENTS];
    Arrays.fill(arguments, JAVA_LONG);
    return Linker.nativeLinker()
        .downcallHandle(
            FunctionDescriptor.of(JAVA_LONG, arguments), Linker.Option.captureCallState("errno"));
  }

  /**
   * The default lookup loads a file of the Java runtime, which an upgrade may have removed by then.
   * The C library is in memory already, and musl answers to this name too.
   */
  @SuppressWarnings("restricted")
  private static SymbolLookup library() {
    return "Linux".equals(System.getProperty("os.name"))
        ? SymbolLookup.libraryLookup("libc.so.6", Arena.global())
        : Linker.nativeLinker().defaultLookup();
  }

  /** Returns a function that every C library has. */
  public static CFunction named(String name) {
    return new CFunction(name, LIBRARY.findOrThrow(name));
  }

  /** Returns a function that the C library may lack. */
  public static Optional<CFunction> find(String name) {
    return LIBRARY.find(name).map(address -> new CFunction(name, address));
  }

  /**
   * @param arguments a pointer is the {@link MemorySegment#address} of memory whose arena stays
   *     open during the call
   */
  public Result call(long... arguments) {
    if (arguments.length > ARGUMENTS) {
      throw new IllegalArgumentException("too many arguments for " + name);
    }
    long[] all = Arrays.copyOf(arguments, ARGUMENTS);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(STATE);
      long register =
          (long) CALL.invokeExact(address, state, all[0], all[1], all[2], all[3], all[4], all[5]);
      return new Result(register, state.get(JAVA_INT, ERRNO_OFFSET));
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException("C throws no exceptions", e);
    }
  }

  /** Calls a function that returns an int, or -1 with the reason in errno. */
  public int callChecked(long... arguments) throws IOException {
    Result result = call(arguments);
    if (result.value() == -1) {
      throw failure(result.errno());
    }
    return result.value();
  }

  /** Returns an exception that names this function and explains the error number. */
  public IOException failure(int error) {
    @SuppressWarnings("restricted")
    MemorySegment reason =
        MemorySegment.ofAddress(named("strerror").call(error).register())
            .reinterpret(Long.MAX_VALUE);
    return new IOException(name + ": " + reason.getString(0));
  }
}
