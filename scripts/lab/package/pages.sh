# shellcheck shell=bash
# Runs the commands of a page of the manual on the machines of scripts/package-trial.
#
# In a ```sh block, a line "# On PLACE:" begins a script, which runs as root on one machine after the other, or
# with "# On PLACE, at the same time:" on all at once. PLACE lists machines, or phrases that are keys of $place.
# With "# On PLACE, as postgres:" the script runs as that user, with the programs in <bin>.
# <word> stands for ${value[word@MACHINE]}, or else for ${value[word]}.
# shellcheck disable=SC2154 # variables of scripts/package-trial

declare -A place=([pg1]=pg1 [pg2]=pg2 [witness]=witness ['every machine']='pg1 pg2 witness' ['each database server']='pg1 pg2'
  [dr1]=dr1 [dr2]=dr2 [dr-witness]=dr-witness)
declare -A value=()
# How many commands have been run. One that is typed on two machines counts twice, and so does "a && b".
commands=0

# follow PAGE HEADING [NUMBER]: runs the blocks between that heading and the next one, or only one of them.
follow() {
  local line where='' script='' lines
  mapfile -t lines < <(awk -v heading="$2" -v only="${3-}" '
    /^ *```/ {
      fenced = !fenced
      indent = index($0, "`")
      wanted = fenced && inside && $1 == "```sh" && (++count == only || only == "")
      if (!fenced) print "# End"
      next
    }
    !fenced && sub(/^#+ /, "") { inside = $0 == heading }
    wanted { print substr($0, indent) }' "$1")
  [[ ${lines[*]} == *'# On '* ]] || fail "$1 has no commands under \"$2\" ${3-}"
  for line in "${lines[@]}"; do
    if [[ $line == '# On '*: || $line == '# End' ]]; then
      [[ -z $where ]] || run_script "$where" "$script"
      where='' script=''
      [[ $line == '# End' ]] || where=${line:5:-1}
    elif [[ $line != '#'* ]]; then
      script+=$line$'\n'
    fi
  done
}

# run_script PLACE SCRIPT
run_script() {
  local list=${1%, at the same time} phrase phrases machine targets='' text word job jobs=() user=()
  if [[ $1 == *', as postgres' ]]; then
    set -- "${1%, as postgres}" "$2"
    list=$1 user=(runuser -u postgres -- env -C /var/lib/postgresql "PATH=${value[bin]}:/usr/bin:/bin")
  fi
  if [[ -n ${place[$list]-} ]]; then phrases=("$list"); else IFS=, read -ra phrases <<<"${list// and /,}"; fi
  for phrase in "${phrases[@]}"; do
    [[ -n ${place[${phrase# }]-} ]] || fail "no machine is known as \"$phrase\""
    targets+=" ${place[${phrase# }]}"
  done
  for machine in $targets; do
    text=$2
    while [[ $text =~ \<([a-z][a-z-]*)\> ]]; do
      word=${BASH_REMATCH[1]}
      [[ -n ${value[$word@$machine]-${value[$word]-}} ]] || fail "<$word> has no value on $machine"
      text=${text//"<$word>"/"${value[$word@$machine]-${value[$word]}}"}
    done
    commands=$((commands + $(grep -oE '[^\\]$|&&|; ' <<<"$2" | wc -l)))
    say "$machine# ${2%%$'\n'*}"
    logged "$machine" "${user[@]}" bash -e -c "$text" &
    if [[ $list == "$1" ]]; then wait $! || exit 1; else jobs+=($!); fi
  done
  for job in "${jobs[@]}"; do wait "$job" || exit 1; done
}
