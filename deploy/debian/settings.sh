# Reads the servers' settings for leasefs-setup and the package's scripts.
# shellcheck shell=sh

setting() { # file, names separated by |: prints one item per line, and nothing if the file is missing
  [ ! -f "$1" ] || LC_ALL=C awk -v names="$2" '
    { sub(/^\357\273\277/, ""); sub(/(^|[ \t])#.*/, "") }
    /^[ \t\r]*$/ { next }
    !sub(/^[ \t]*- /, "") { wanted = sub("^[ \t]*(" names ")[ \t]*:", "") }
    wanted {
      count = split($0, items, ",")
      for (i = 1; i <= count; i++) {
        gsub(/^[[ \t"\047]+|[] \t\r"\047]+$/, "", items[i])
        if (items[i] != "") print items[i]
      }
    }' "$1"
}

data_variable() { # service: prints the directory in its environment file, which overrides the setting
  [ ! -f "/etc/leasefs/$1.env" ] || sed -n 's/^ *LEASEFS_DATA=//p' "/etc/leasefs/$1.env" | tail -n 1 | tr -d "\"'"
}
