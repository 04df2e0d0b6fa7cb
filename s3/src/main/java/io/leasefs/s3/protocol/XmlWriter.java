package io.leasefs.s3.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayDeque;
import java.util.Deque;

/** Builds the XML document of a response. */
public final class XmlWriter {
  private final StringBuilder text =
      new StringBuilder("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
  private final Deque<String> open = new ArrayDeque<>();

  public XmlWriter(String root) {
    this(root, " xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"");
  }

  private XmlWriter(String root, String attributes) {
    begin(root, attributes);
  }

  public static XmlWriter withoutNamespace(String root) {
    return new XmlWriter(root, "");
  }

  public XmlWriter begin(String name) {
    return begin(name, "");
  }

  /** Begins an element that has a type of XML Schema. */
  public XmlWriter beginTyped(String name, String type) {
    return begin(
        name, " xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\" xsi:type=\"" + type + '"');
  }

  private XmlWriter begin(String name, String attributes) {
    text.append('<').append(name).append(attributes).append('>');
    open.push(name);
    return this;
  }

  public XmlWriter end() {
    text.append("</").append(open.pop()).append('>');
    return this;
  }

  /** Adds an element that contains only text. */
  public XmlWriter add(String name, Object value) {
    return begin(name).text(value.toString()).end();
  }

  /** Adds text to the current element. */
  public XmlWriter text(String content) {
    for (int i = 0; i < content.length(); i++) {
      char next = content.charAt(i);
      switch (next) {
        case '&' -> text.append("&amp;");
        case '<' -> text.append("&lt;");
        case '>' -> text.append("&gt;");
        default -> {
          if (next < ' ') {
            text.append("&#").append((int) next).append(';');
          } else {
            text.append(next);
          }
        }
      }
    }
    return this;
  }

  /** Adds an element unless its text is empty. */
  public XmlWriter addIfSet(String name, String value) {
    return value.isEmpty() ? this : add(name, value);
  }

  /** Adds an element unless its text is empty or could make the document unreadable. */
  XmlWriter addIfValid(String name, String value) {
    return value.chars().anyMatch(c -> c < ' ' || c >= 0xfffe) ? this : addIfSet(name, value);
  }

  public byte[] finish() {
    while (!open.isEmpty()) {
      end();
    }
    return text.toString().getBytes(UTF_8);
  }
}
