package io.leasefs.s3.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.escape.Escaper;
import com.google.common.escape.Escapers;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Builds the XML document of a response. Control characters become character references, as in S3.
 * The JDK's StAX writer would leave them as they are, and a client would read a CR in a key as LF.
 */
public final class XmlWriter {
  private static final Escaper ESCAPER = escaper();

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
    text.append(ESCAPER.escape(content));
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

  private static Escaper escaper() {
    Escapers.Builder escapes =
        Escapers.builder().addEscape('&', "&amp;").addEscape('<', "&lt;").addEscape('>', "&gt;");
    for (char control = 0; control < ' '; control++) {
      escapes.addEscape(control, "&#" + (int) control + ";");
    }
    return escapes.build();
  }
}
