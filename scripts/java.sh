# shellcheck shell=sh
# Finds Java and a class archive for the launchers, which source this file and define fail MESSAGE.
# It is installed in lib/rale. Every command runs it, so it avoids starting processes.
# shellcheck disable=SC2034 # the results are for the launchers

# Scripts take standard output for the result, so Java's warnings go to standard error. An archive that does not fit is
# ignored silently. The launchers put quiet_output last, since the user's options could ask for a log there.
java_log='-Xlog:all=off:stdout -Xlog:all=warning,aot*=off,cds*=off,class+path=off:stderr'
quiet_output='-XX:+DisplayVMOutputToStderr -Xlog:all=off:stdout'

# find_java DIR: prefers DIR/runtime, or DIR/system-java, which is a package's link to the distribution's Java. Then
# come JAVA_HOME and the PATH. Sets java, java_home, java_version (such as 25) and java_build (such as 25.0.3+9).
# The last two are empty without a "release" file.
find_java() {
  if [ -x "$1/runtime/bin/java" ]; then
    java=$1/runtime/bin/java
  elif [ -x "$1/system-java/bin/java" ]; then
    java=$1/system-java/bin/java
  elif [ -n "${JAVA_HOME-}" ]; then
    java=$JAVA_HOME/bin/java
    [ -x "$java" ] || fail "JAVA_HOME is $JAVA_HOME, but $java can't be run"
  else
    java=$(command -v java) || fail 'no java found: install Java 25 or later, or set JAVA_HOME'
  fi
  java_home=$java
  [ ! -h "$java" ] || java_home=$(readlink -f "$java" 2>/dev/null) || java_home=$java
  java_home=${java_home%/*}/..
  java_version=
  java_build=
  [ -r "$java_home/release" ] || return 0
  while IFS='=' read -r name value; do
    value=${value#\"}
    case $name in
      JAVA_VERSION) java_version=${value%%[!0-9]*} ;;
      JAVA_RUNTIME_VERSION) java_build=${value%\"} ;;
    esac
  done <"$java_home/release"
  [ "${java_version:-25}" -ge 25 ] || fail "$java is Java $java_version: Java 25 or later is needed; set JAVA_HOME"
}

# find_archive PROGRAM JAR: sets sharing to the option for the class archive that scripts/archive made.
# Java would reject an archive that is older than the jar, and then not even use the JDK's own.
find_archive() {
  archive=${2%/*}/$1-$java_build.jsa
  sharing=-Xshare:auto
  # shellcheck disable=SC3013 # -nt is POSIX since 2024, and every common sh has it
  if [ -r "$archive" ] && [ "$archive" -nt "$2" ]; then
    sharing=-XX:SharedArchiveFile=$archive
  fi
}

# selects_collector OPTIONS: true if they or Java's own variables may select a garbage collector,
# perhaps through a file of options. Java refuses to start with two.
selects_collector() {
  case "${JAVA_TOOL_OPTIONS-} ${JDK_JAVA_OPTIONS-} ${_JAVA_OPTIONS-} $1" in
    *-XX:+Use*GC* | *@* | *-XX:VMOptionsFile=* | *-XX:Flags=*) return 0 ;;
    *) return 1 ;;
  esac
}

# sizes_heap OPTIONS: true if they or Java's own variables set the initial size of the heap or of a part
# of it. Java refuses to start if that exceeds the maximum.
sizes_heap() {
  case "${JAVA_TOOL_OPTIONS-} ${JDK_JAVA_OPTIONS-} ${_JAVA_OPTIONS-} $1" in
    *-Xm[sn]* | *HeapSize=* | *NewSize=*) return 0 ;;
    *) return 1 ;;
  esac
}

# Options for a program that must start quickly.
# CompileCommand: Jackson initializes BigDecimal, which computes large powers of five. Interpreted, that takes 30 ms.
# useNativeAccessorOnly: otherwise reflection generates classes.
starting='-XX:CompileCommand=quiet -XX:CompileCommand=CompileThresholdScaling,java.math.BigInteger::*,0.01
  -Djdk.reflect.useNativeAccessorOnly=true'

# Sets resting to options for a daemon: without them, two of Java's threads wake five times a second for nothing.
# Later releases may drop such diagnostic options.
choose_resting() {
  resting=
  case ${java_version-} in
    25) resting='-XX:+UnlockDiagnosticVMOptions -XX:AsyncDeflationInterval=10000 -XX:ServiceThreadCleanupInterval=10000' ;;
  esac
}

# Prints options that tell org.rale.proc.CallerEnvironment what Java is about to change: the caller's blocked and ignored
# signals, and its limit on open files if prlimit can restore that. They also tell which options for signals
# env has. Call this before any other program, because dash unblocks all signals when it starts one.
describe_caller() {
  # shellcheck disable=SC2013 # a pipe would start a program before grep
  for word in $(exec grep -E '^Sig(Blk|Ign):' /proc/self/status 2>/dev/null); do
    case $word in
      SigBlk:) printf %s -Drale.caller.blocked= ;;
      SigIgn:) printf %s -Drale.caller.ignored= ;;
      *) echo "$word" ;;
    esac
  done
  if env --default-signal=QUIT --ignore-signal=13 --block-signal=14 true 2>/dev/null; then
    echo -Drale.caller.env=block
  elif env --ignore-signal=13 true 2>/dev/null; then
    echo -Drale.caller.env=ignore
  fi
  if command -v prlimit >/dev/null; then
    printf %s -Drale.caller.files=
    # shellcheck disable=SC3045 # POSIX since 2024, and every common sh has it
    ulimit -S -n
  fi
}

# Prints an option with the caller's descriptors beyond the standard streams. Java can't tell them from its own.
list_descriptors() {
  printf %s -Drale.caller.descriptors=
  set +f
  for link in /proc/self/fd/*; do
    # The shell itself has opened the directory, which is closed by now, and the script.
    # shellcheck disable=SC3013 # -ef is POSIX since 2024, and every common sh has it
    if [ -h "$link" ] && [ "${link##*/}" -gt 2 ] && ! [ "$link" -ef "$0" ]; then printf %s, "${link##*/}"; fi
  done
  set -f
}
