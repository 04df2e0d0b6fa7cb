package io.leasefs.s3.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the JSON of policies. Unlike Gson's own parser it refuses a repeated name, which would
 * hide a condition. Numbers and booleans become strings, and null is refused.
 */
public final class StrictJson {
  private static final int MAX_DEPTH = 8;
  private static final Pattern POSITION = Pattern.compile("line (\\d+) column (\\d+)");

  /** Valid JSON that a policy must not have. */
  private static final class Refusal extends IOException {
    Refusal(String problem) {
      super(problem);
    }
  }

  private StrictJson() {}

  /** Fails with {@code error} unless the text is a JSON object. */
  public static JsonObject parse(String text, S3Error error) {
    JsonReader reader = new JsonReader(new StringReader(text));
    reader.setStrictness(Strictness.STRICT);
    reader.setNestingLimit(MAX_DEPTH);
    try {
      JsonObject object = object(reader);
      if (reader.peek() != JsonToken.END_DOCUMENT) {
        throw new IOException("text after the object");
      }
      return object;
    } catch (IOException e) {
      String problem = e instanceof Refusal ? e.getMessage() : "a JSON syntax error";
      throw error.exception("The policy has " + problem + " near " + position(reader) + ".");
    }
  }

  /** Gson reveals its position, which is after the last character read, only as text. */
  private static String position(JsonReader reader) {
    Matcher at = POSITION.matcher(reader.toString());
    return at.find()
        ? "line " + at.group(1) + ", column " + Math.max(1, Integer.parseInt(at.group(2)) - 1)
        : PercentEncoding.printable(reader.getPath());
  }

  /** Decodes UTF-8, or fails with {@code error}. */
  public static String text(byte[] document, S3Error error) {
    try {
      return UTF_8.newDecoder().decode(ByteBuffer.wrap(document)).toString();
    } catch (CharacterCodingException e) {
      throw error.exception("The policy is not valid UTF-8.");
    }
  }

  private static JsonElement value(JsonReader reader) throws IOException {
    return switch (reader.peek()) {
      case BEGIN_OBJECT -> object(reader);
      case BEGIN_ARRAY -> array(reader);
      case STRING, NUMBER -> new JsonPrimitive(reader.nextString());
      case BOOLEAN -> new JsonPrimitive(Boolean.toString(reader.nextBoolean()));
      default -> throw new Refusal("a null");
    };
  }

  private static JsonObject object(JsonReader reader) throws IOException {
    if (reader.peek() != JsonToken.BEGIN_OBJECT) {
      throw new Refusal("a value that is not an object");
    }
    JsonObject object = new JsonObject();
    reader.beginObject();
    while (reader.hasNext()) {
      String name = reader.nextName();
      if (object.has(name)) {
        throw new Refusal("a repeated name");
      }
      object.add(name, value(reader));
    }
    reader.endObject();
    return object;
  }

  private static JsonArray array(JsonReader reader) throws IOException {
    JsonArray array = new JsonArray();
    reader.beginArray();
    while (reader.hasNext()) {
      array.add(value(reader));
    }
    reader.endArray();
    return array;
  }
}
