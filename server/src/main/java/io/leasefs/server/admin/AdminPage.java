package io.leasefs.server.admin;

/** A page of the admin port. Each request runs on its own thread, so calls may be concurrent. */
public interface AdminPage {
  /**
   * Answers a request. May block for a bounded time.
   *
   * @throws IllegalArgumentException or LeaseFsException for an invalid request, which gets status
   *     400 and the message
   * @throws Exception for any other failure, which is logged and gets status 500
   */
  AdminAnswer answer(AdminRequest request) throws Exception;
}
