package io.leasefs.server.admin;

import java.io.InputStream;

/** An {@link AdminPage} that reads a request body of any length as a stream. */
public interface UploadPage {
  /**
   * Answers a request, whose own {@code body} is empty. Fails like {@link AdminPage#answer}.
   *
   * @param body throws IOException if the client disconnects or stalls before the end
   */
  AdminAnswer answer(AdminRequest request, InputStream body) throws Exception;
}
