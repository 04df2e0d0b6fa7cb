package io.leasefs.s3.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.common.primitives.Longs;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.xml.stream.Location;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/** An element of a request's XML document. Namespaces and attributes are ignored. */
public record XmlElement(String name, String text, List<XmlElement> children) {
  public static final int MAX_BYTES = 4 << 20;
  private static final int MAX_DEPTH = 8;
  private static final int MAX_ELEMENTS = 100_000;

  /** Fails with MalformedXML if the document is invalid, has a DTD or has another root. */
  public static XmlElement parse(byte[] document, String root) {
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
    // Otherwise declarations escape the limit on attributes, and take quadratic time.
    factory.setProperty(XMLInputFactory.IS_NAMESPACE_AWARE, false);
    try {
      XMLStreamReader reader = factory.createXMLStreamReader(new StringReader(decode(document)));
      reader.nextTag();
      XmlElement element = new Parser(reader).element(1);
      while (reader.hasNext()) {
        reader.next();
      }
      if (!element.name.equals(root)) {
        throw malformed("the root element must be " + root);
      }
      return element;
    } catch (XMLStreamException e) {
      Location at = e.getLocation();
      // The parser has no position in a document that ends within its declaration.
      throw malformed(
          "it must be well-formed and have no DTD"
              + (at == null || at.getLineNumber() < 1
                  ? positionAfter(decode(document))
                  : position(at.getLineNumber(), at.getColumnNumber())));
    }
  }

  /** The parser would print encoding errors to standard error. Drops a byte order mark. */
  private static String decode(byte[] document) {
    CharBuffer decoded = CharBuffer.allocate(document.length);
    boolean failed =
        UTF_8
            .newDecoder()
            .decode(ByteBuffer.wrap(document), decoded, /* endOfInput= */ true)
            .isError();
    String text = decoded.flip().toString();
    if (failed) {
      throw malformed("it must be UTF-8" + positionAfter(text));
    }
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }

  private static String positionAfter(String text) {
    return position(1 + CharMatcher.is('\n').countIn(text), text.length() - text.lastIndexOf('\n'));
  }

  private static String position(int line, int column) {
    return " (line " + line + ", column " + column + ")";
  }

  public static S3Exception malformed(String why) {
    return S3Error.MALFORMED_XML.exception("The XML of the request is not valid: " + why + ".");
  }

  public List<XmlElement> all(String child) {
    return children.stream().filter(element -> element.name.equals(child)).toList();
  }

  /** The text of the first child with this name. */
  public Optional<String> find(String child) {
    return all(child).stream().findFirst().map(XmlElement::text);
  }

  public String require(String child) {
    return find(child).orElseThrow(() -> malformed(name + " has no " + child));
  }

  /** Fails unless this element consists of children with these names. Returns it. */
  public XmlElement only(String... names) {
    List<String> known = List.of(names);
    if (!text.isBlank() || !children.stream().allMatch(child -> known.contains(child.name))) {
      throw malformed(name + " may only contain " + String.join(", ", names));
    }
    return this;
  }

  /** Like {@link #only}, for children that occur at most once and contain only text. */
  public XmlElement onlyValues(String... names) {
    only(names).children.forEach(child -> value(child.name));
    return this;
  }

  /** The child with this name. Fails if there are several. */
  public Optional<XmlElement> child(String child) {
    List<XmlElement> found = all(child);
    if (found.size() > 1) {
      throw malformed(name + " has more than one " + child);
    }
    return found.stream().findFirst();
  }

  /** The text of the only child with this name. Fails if that contains elements. */
  public Optional<String> value(String child) {
    Optional<XmlElement> found = child(child);
    if (found.isPresent() && !found.get().children.isEmpty()) {
      throw malformed(child + " may only contain text");
    }
    return found.map(XmlElement::text);
  }

  /** A child that holds an integer. Fails with InvalidArgument if that is outside a range. */
  public Optional<Long> number(String child, long min, long max) {
    return value(child)
        .map(digits -> {
          Long number = Longs.tryParse(digits.strip());
          if (number == null || number < min || number > max) {
            throw S3Error.INVALID_ARGUMENT.exception(
                child + " must be an integer from " + min + " to " + max + ".");
          }
          return number;
        });
  }

  /** A child that holds a boolean; false if it is absent. */
  public boolean flag(String child) {
    String flag = Ascii.toLowerCase(value(child).orElse("false").strip());
    if (!flag.matches("true|false")) {
      throw malformed(child + " must be true or false");
    }
    return flag.equals("true");
  }

  /** Returns this element as a document in S3's namespace, without indentation. */
  public byte[] toDocument() {
    return writeContent(new XmlWriter(name)).finish();
  }

  private XmlWriter writeContent(XmlWriter xml) {
    children.forEach(child -> child.writeContent(xml.begin(child.name)).end());
    return children.isEmpty() || !text.isBlank() ? xml.text(text) : xml;
  }

  private static final class Parser {
    private final XMLStreamReader reader;
    private int elements;

    Parser(XMLStreamReader reader) {
      this.reader = reader;
    }

    XmlElement element(int depth) throws XMLStreamException {
      if (depth > MAX_DEPTH || ++elements > MAX_ELEMENTS) {
        throw malformed(
            "the limits are " + MAX_DEPTH + " levels and " + MAX_ELEMENTS + " elements");
      }
      String name = reader.getLocalName().substring(reader.getLocalName().indexOf(':') + 1);
      StringBuilder text = new StringBuilder();
      List<XmlElement> children = new ArrayList<>();
      while (reader.next() != XMLStreamConstants.END_ELEMENT) {
        if (reader.isStartElement()) {
          children.add(element(depth + 1));
        } else if (reader.isCharacters()) {
          text.append(reader.getText());
        }
      }
      return new XmlElement(name, text.toString(), children);
    }
  }
}
