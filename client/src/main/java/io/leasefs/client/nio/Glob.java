package io.leasefs.client.nio;

import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/** Translates the glob syntax of {@link java.nio.file.FileSystem#getPathMatcher} to a pattern. */
final class Glob {
  private final String glob;
  private final StringBuilder regex = new StringBuilder();
  private int at;

  private Glob(String glob) {
    this.glob = glob;
  }

  static Pattern compile(String glob) {
    Glob parser = new Glob(glob);
    while (parser.hasNext()) {
      if (parser.accept('{')) {
        parser.alternatives();
      } else {
        parser.element();
      }
    }
    return Pattern.compile(parser.regex.toString(), Pattern.DOTALL);
  }

  private void alternatives() {
    regex.append("(?:");
    while (!accept('}')) {
      if (!hasNext()) {
        throw error("missing '}'");
      } else if (accept('{')) {
        throw error("groups cannot be nested");
      } else if (accept(',')) {
        regex.append('|');
      } else {
        element();
      }
    }
    regex.append(')');
  }

  private void element() {
    int next = next("missing character");
    switch (next) {
      case '*' -> regex.append(accept('*') ? ".*" : "[^/]*");
      case '?' -> regex.append("[^/]");
      case '[' -> bracket();
      case '\\' -> literal(next("no character to escape"));
      default -> literal(next);
    }
  }

  private void bracket() {
    regex.append(accept('!') ? "(?!/)[^" : "(?!/)[");
    if (accept(']')) {
      throw error("empty brackets");
    }
    do {
      int first = bracketMember();
      literal(first);
      if (!glob.startsWith("-]", at) && accept('-')) {
        int last = bracketMember();
        if (last < first) {
          throw error("invalid range");
        }
        regex.append('-');
        literal(last);
      }
    } while (!accept(']'));
    regex.append(']');
  }

  private int bracketMember() {
    int member = next("missing ']'");
    if (member == '/') {
      throw error("'/' is not allowed in brackets");
    }
    return member;
  }

  private void literal(int codePoint) {
    regex.append("\\x{").append(Integer.toHexString(codePoint)).append('}');
  }

  private boolean hasNext() {
    return at < glob.length();
  }

  private boolean accept(char wanted) {
    boolean found = hasNext() && glob.charAt(at) == wanted;
    if (found) {
      at++;
    }
    return found;
  }

  private int next(String errorAtEnd) {
    if (!hasNext()) {
      throw error(errorAtEnd);
    }
    int codePoint = glob.codePointAt(at);
    at += Character.charCount(codePoint);
    return codePoint;
  }

  private PatternSyntaxException error(String description) {
    return new PatternSyntaxException(description, glob, at - 1);
  }
}
