package io.leasefs.console;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileReader;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.server.admin.AdminAnswer;
import io.leasefs.server.admin.AdminRequest;
import io.leasefs.server.admin.ConsoleAccess;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Semaphore;

/** Streams files to and from browsers, a bounded number at a time. Thread-safe. */
final class FileTransfers {
  static final int MAX_TRANSFERS = 8;
  private static final long MAX_BYTES = 1L << 53;
  private static final int BLOCK_BYTES = 64 << 10;

  private final ConsoleAccess access;
  private final UserClients clients;
  private final Semaphore slots = new Semaphore(MAX_TRANSFERS);

  FileTransfers(ConsoleAccess access, UserClients clients) {
    this.access = access;
    this.clients = clients;
  }

  /** Parameters: {@code path}, and a {@code limit} in bytes for a preview. */
  AdminAnswer download(AdminRequest request) {
    access.require(ConsoleAccess.READ);
    FilePath path = FilePath.parse(request.required("path"));
    long limit = request.number("limit", MAX_BYTES, MAX_BYTES);
    Transfer transfer = new Transfer(request);
    try {
      FileReader reader = transfer.open(path);
      long length = Math.min(limit, reader.length());
      reader.limitReadAhead(length);
      // Once the headers are sent, an unreadable file can no longer be explained.
      reader.readFully(0, ByteBuffer.allocate((int) Math.min(1, length)));
      InputStream content =
          new FilterInputStream(reader.stream()) {
            @Override
            public void close() {
              transfer.close();
            }
          };
      return AdminAnswer.download(
          contentType(path.name()), new AdminAnswer.Download(path.name(), length, content));
    } catch (RuntimeException e) {
      transfer.close();
      throw e;
    }
  }

  /** Only formats that cannot contain a script get their own type, for the preview. */
  private static String contentType(String name) {
    return switch (name.substring(name.lastIndexOf('.') + 1).toLowerCase(Locale.ROOT)) {
      case "png" -> "image/png";
      case "jpg", "jpeg" -> "image/jpeg";
      case "gif" -> "image/gif";
      case "webp" -> "image/webp";
      default -> "application/octet-stream";
    };
  }

  /**
   * Finds the usual reasons for refusing an {@link #upload} before its body is sent, because a
   * browser does not show an answer that comes before the end of the body.
   */
  FilePath checkUpload(AdminRequest request) {
    Upload upload = parse(request);
    return clients.call(
        request,
        client -> {
          client.checkAccess(upload.path().parent().text(), FileMode.WRITE | FileMode.EXECUTE);
          Optional<FileStatus> existing = client.find(upload.path().text());
          if (existing.filter(FileStatus::isDirectory).isPresent()) {
            throw new LeaseFsException(
                ErrorCode.IS_A_DIRECTORY, upload.path() + ": is a directory");
          }
          if (existing.isPresent() && !upload.replace()) {
            throw new LeaseFsException(
                ErrorCode.ALREADY_EXISTS, upload.path() + ": already exists");
          }
          return upload.path();
        });
  }

  /**
   * Stores the body, completely or not at all. Parameters: {@code path}, {@code size} in bytes, and
   * {@code replace=1} to move an existing file to the trash.
   */
  AdminAnswer upload(AdminRequest request, InputStream body) {
    Upload upload = parse(request);
    try (Transfer transfer = new Transfer(request)) {
      try {
        store(transfer.client(), upload, body);
      } catch (LeaseFsException e) {
        body.transferTo(OutputStream.nullOutputStream()); // so that the browser reads the answer
        throw e;
      }
      return AdminAnswer.json(upload.path());
    } catch (IOException e) {
      return AdminAnswer.text(400, upload.path() + ": the upload was interrupted\n");
    }
  }

  private record Upload(FilePath path, long size, boolean replace) {}

  private Upload parse(AdminRequest request) {
    access.require(ConsoleAccess.WRITE);
    FilePath path = FilePath.parse(request.required("path"));
    if (path.isRoot()) {
      throw new LeaseFsException(ErrorCode.IS_A_DIRECTORY, "/: is a directory");
    }
    var _ = request.required("size");
    return new Upload(
        path, request.number("size", 0, MAX_BYTES), request.number("replace", 0, 1) == 1);
  }

  private void store(LeaseFs client, Upload upload, InputStream body) throws IOException {
    try (AtomicPut put =
        client.put(upload.path().text(), CreateOptions.DEFAULT, upload.replace())) {
      byte[] block = new byte[BLOCK_BYTES];
      long received = 0;
      try {
        for (int count;
            received <= upload.size() && (count = body.read(block)) >= 0;
            received += count) {
          put.writer().write(block, 0, count);
        }
      } catch (LeaseFsException e) {
        throw put.notPut(e);
      }
      if (received != upload.size()) {
        throw invalid(
            upload.path()
                + ": the body is not "
                + upload.size()
                + " bytes long; nothing was stored");
      }
      put.commit();
    }
  }

  /** What one transfer holds until it ends. */
  private final class Transfer implements AutoCloseable {
    private final UserClients.Loan loan;
    private Optional<FileReader> reader = Optional.empty();

    Transfer(AdminRequest request) {
      loan = clients.borrow(request.caller());
      if (!slots.tryAcquire()) {
        loan.close();
        throw new LeaseFsException(
            ErrorCode.BUSY,
            "the console is already transferring " + MAX_TRANSFERS + " files",
            "try again, or use 'leasefs get' and 'leasefs put'");
      }
    }

    LeaseFs client() {
      return loan.client();
    }

    FileReader open(FilePath path) {
      reader = Optional.of(client().open(path.text()));
      return reader.get();
    }

    @Override
    public void close() {
      try (loan) {
        reader.ifPresent(FileReader::close);
      } finally {
        slots.release();
      }
    }
  }
}
