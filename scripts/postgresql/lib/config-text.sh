# shellcheck shell=sh
# The text of a configuration file, with the syntax of raled.conf, however it was saved.

# config_utf8 FILE: its text in UTF-8.
config_utf8() {
  case $(od -An -N2 -tx1 "$1" | tr -d ' ') in
    # Notepad's "Unicode", and what PowerShell writes; also without a mark.
    fffe | [!0]?00 | ?[!0]00) iconv -f UTF-16LE -t UTF-8 "$1" ;;
    feff | 00[!0]? | 00?[!0]) iconv -f UTF-16BE -t UTF-8 "$1" ;;
    *) cat "$1" ;;
  esac
}

# config_text FILE: a line "key=value" for each setting, and "=what is wrong" for each mistake.
config_text() {
  config_utf8 "$1" | awk '
    function wrong(what) { print "=line " number ": " what }

    # Sets value, and returns 0 where the next line belongs to it, too.
    function parse(text, last,    at, key, c, quote, blank) {
      sub(/^[ \t]+/, "", text)
      if (text == "" || text ~ /^#/) return 1
      at = match(text, /[=#]/)
      key = at ? substr(text, 1, at - 1) : text
      sub(/[ \t]+$/, "", key)
      if (substr(text, at, 1) != "=" || !at) { wrong("this is no key = value: " key); return 1 }
      if (key == "") { wrong("there is no key before the ="); return 1 }
      value = quote = ""
      blank = 1
      for (at++; at <= length(text); at++) {
        c = substr(text, at, 1)
        if (c == "\\" && !last && substr(text, at + 1) ~ /^[ \t]*$/) { joined = substr(text, 1, at - 1); return 0 }
        if (quote != "") {
          if (c == quote) break
          if (quote == "\"" && c == "\\" && substr(text, at + 1, 1) ~ /["\\]/) c = substr(text, ++at, 1)
        } else if (value == "" && c ~ /["\047]/) {
          quote = c
          continue
        } else if (c == "#" && blank) {
          break
        } else if (value == "" && c ~ /[ \t]/) {
          continue
        }
        blank = c ~ /[ \t]/
        value = value c
      }
      if (quote == "") {
        sub(/[ \t]+$/, "", value)
      } else {
        if (at > length(text)) { wrong("the quote " quote " is not closed"); return 1 }
        text = substr(text, at + 1)
        if (text !~ /^[ \t]*(#.*)?$/) { wrong("behind the closing quote comes " text); return 1 }
      }
      if (value ~ /[\001-\010\013-\037\177]/) { wrong(key " has a control character in it"); return 1 }
      print tolower(key) "=" value
      return 1
    }

    NR == 1 { sub(/^\357\273\277/, "") }
    {
      sub(/\r$/, "")
      parts = split($0, part, "\r")
      if (!parts) part[parts = 1] = ""
      for (i = 1; i <= parts; i++) {
        line++
        if (open) sub(/^[ \t]+/, "", part[i]); else number = line
        open = !parse((open ? joined : "") part[i], 0)
      }
    }
    END { if (open) parse(joined, 1) }'
}
