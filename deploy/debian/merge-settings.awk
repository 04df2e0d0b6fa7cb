# Merges the changes that were made on a host with those that were sent, setting by setting.
#
#   awk -v known=1 -f merge-settings.awk version=host ON_HOST version=sent SENT version=base LAST_SENT
#
# Prints the result, or else the conflicting names with exit code 1. With known=0, what was last sent is not known,
# so every difference is a conflict.

function add(key) {
  if (!(key in listed)) order[++count] = key
  listed[key] = 1
  text[version, key] = text[version, key] $0 "\n"
}

FNR == 1 { name = "" }
/^(#|---|[ \t\r]*$)/ { add("#" ++repeats[version, $0] $0); next }
/^[^ \t-]/ { name = $0; sub(/[ \t]*:.*/, "", name) }
{ add(name) }

END {
  for (i = 1; i <= count; i++) {
    key = order[i]
    base = text["base", key]; host = text["host", key]; sent = text["sent", key]
    if (host == sent) merged = merged sent
    else if ((!known && key !~ /^#/) || (host != base && sent != base)) conflicts = conflicts " " key
    else merged = merged (host == base ? sent : host)
  }
  printf "%s", (conflicts == "" ? merged : conflicts)
  exit (conflicts != "")
}
