package io.leasefs.console;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.FilePath;
import io.leasefs.server.admin.AdminRequest;
import io.leasefs.server.admin.ConsoleAccess;

/** Makes the changes that the page offers, other than uploads, as the caller. */
record FileChanges(ConsoleAccess access, UserClients clients) {
  /** Applies the {@code action} to the {@code path}, and returns that path. */
  FilePath apply(AdminRequest request) {
    access.require(ConsoleAccess.WRITE);
    FilePath path = FilePath.parse(request.required("path"));
    try (UserClients.Loan loan = clients.borrow(request.caller())) {
      LeaseFs client = loan.client();
      switch (request.required("action")) {
        case "mkdir" -> client.mkdir(path.text());
        case "delete" -> client.delete(path.text(), /* recursive= */ true, /* skipTrash= */ false);
        case "restore" -> TrashBrowser.restore(client, path, request.required("id"));
        case "purge" ->
            TrashBrowser.purge(client, path, request.required("id"), request.required("deleted"));
        case "copy" -> client.clone(path.text(), request.required("target"));
        case "create-snapshot" -> client.snapshots().create(path.text(), request.required("name"));
        case "delete-snapshot" -> client.snapshots().delete(path.text(), request.required("name"));
        case "restore-snapshot" ->
            client.snapshots().restore(path.text(), request.required("name"));
        default ->
            throw new IllegalArgumentException("unknown action: " + request.required("action"));
      }
    }
    return path;
  }
}
