# shellcheck shell=bash
# Tells which tests exist and which have run. It is sourced at the top of the checkout.

# Prints the commit, and fails if the checkout differs from it.
clean_commit() { [[ -z $(git status --porcelain 2>&1) ]] && git rev-parse HEAD; }

# record_of COMMIT: creates and prints the directory with the results of that commit. Its file ci.log lists the tests
# of a complete run of .ci/run that passed.
record_of() {
  local record
  record=$(realpath -m "$(git rev-parse --git-path release-check)/$1.d")
  mkdir -p "$record" && echo "$record"
}

# maven_results FILE: prints "passed", "FAILED" or "skipped" and CLASS#METHOD, as the laboratory does, for each test
# that Maven has reported since FILE was last changed.
maven_results() {
  # shellcheck disable=SC2016 # a program for awk
  find . \( -path ./target -o -name src -o -name .git \) -prune -o -name 'TEST-*.xml' -newer "$1" -exec awk -F '"' '
    function flush() { if (test != "") print outcome, test }
    /^ *<testcase / { flush(); sub(/[^A-Za-z0-9_].*/, "", $2); test = $4 ($2 == "" ? "" : "#" $2); outcome = "passed" }
    /^ *<skipped/ { outcome = "skipped" }
    /^ *<(failure|error)/ { outcome = "FAILED" }
    END { flush() }' {} +
}

# tests_in FILE...: prints each test that has run according to such lines, without its package and nested class.
tests_in() { sed -En 's/^(passed|FAILED) +([a-z0-9]+\.)*([A-Za-z0-9]+)[^# ]*(#[A-Za-z0-9_]+).*/\3\4/p' /dev/null "$@"; }

# tests_missing_from FILE...: prints the tests of the sources that have not run. Those of an abstract class run
# under the names of its subclasses.
tests_missing_from() {
  # shellcheck disable=SC2016 # a program for awk
  find . -name target -prune -o -path '*/src/test/java/*.java' -exec awk '
    FNR == 1 { class = FILENAME; gsub(/.*\/|\.java$/, "", class); annotated = inherited = 0 }
    /^(public )?(abstract class|interface) / { inherited = 1 }
    /^ +@([a-z.]+\.)?((Cluster|Fuzz|Parameterized|Repeated)?Test|TestFactory)($|\()/ { annotated = 1 }
    annotated && match($0, /(void|>) [A-Za-z0-9_]+\(/) {
      split(substr($0, RSTART, RLENGTH - 1), words, " ")
      print class "#" words[2], (inherited ? "" : class "#") words[2]
      annotated = 0
    }' {} + |
    awk 'NF == 1 { ran[$1]; sub(/.*#/, ""); ran[$1]; next } !($2 in ran) { print $1 }' <(tests_in "$@") - | sort -u
}
