package io.leasefs.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.s3.form.UploadForm;
import io.leasefs.s3.protocol.S3Exception;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class UploadFormTest {
  private static final byte[] FILE = "a\r\n--edg\r\r\n-\r\n\r".getBytes(UTF_8);
  private static final byte[] BODY = Forms.body("C:\\dir\\ü; a.txt", FILE, List.of("Key", "é"));

  @Test
  void aFormIsTheSameHoweverItArrives() throws IOException {
    for (int piece = 1; piece <= BODY.length; piece++) {
      UploadForm form = UploadForm.read(Forms.TYPE, inPieces(BODY, piece));
      assertThat(form.fields()).isEqualTo(Map.of("key", "é"));
      assertThat(form.fileName()).isEqualTo("ü; a.txt");
      assertThat(form.file(FILE.length, FILE.length).readAllBytes())
          .as("pieces of %d", piece)
          .isEqualTo(FILE);
    }
  }

  @Test
  void aFormThatIsCutOffNeverYieldsAShorterFile() {
    int end =
        new String(BODY, ISO_8859_1)
            .indexOf("\r\n--edge\r\nContent-Disposition: form-data; name=\"submit");
    for (int length = 0; length < end + "\r\n--edge".length(); length++) {
      InputStream cut = new ByteArrayInputStream(BODY, 0, length);
      assertThatThrownBy(
              () -> UploadForm.read(Forms.TYPE, cut).file(0, 100).readAllBytes(),
              "%d bytes",
              length)
          .isInstanceOf(S3Exception.class);
    }
  }

  @Test
  void repeatedAndHugeFieldsAreRefused() {
    for (List<String> fields :
        List.of(List.of("key", "a", "KEY", "b"), List.of("key", "a".repeat(100_000)))) {
      InputStream body = new ByteArrayInputStream(Forms.body("", FILE, fields));
      assertThatThrownBy(() -> UploadForm.read(Forms.TYPE, body)).isInstanceOf(S3Exception.class);
    }
  }

  static InputStream inPieces(byte[] body, int piece) {
    return new ByteArrayInputStream(body) {
      @Override
      public synchronized int read(byte[] bytes, int offset, int length) {
        return super.read(bytes, offset, Math.min(length, piece));
      }
    };
  }
}
