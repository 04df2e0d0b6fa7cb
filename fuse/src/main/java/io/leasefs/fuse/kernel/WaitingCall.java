package io.leasefs.fuse.kernel;

/**
 * A request of the kernel that has no answer yet.
 *
 * @param kind such as FSYNC
 * @param inode the file, or the directory if the request names an entry
 * @param thread the id of the calling thread; 0 if it is unknown
 * @param sinceNanos when it arrived, by {@link System#nanoTime}
 */
public record WaitingCall(String kind, long inode, int thread, long sinceNanos) {}
