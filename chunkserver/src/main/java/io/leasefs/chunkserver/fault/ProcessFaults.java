package io.leasefs.chunkserver.fault;

import java.util.function.LongConsumer;

/**
 * Faults that affect the whole process. Thread-safe; both return immediately and take effect
 * shortly afterwards.
 *
 * @param kill ends the process as SIGKILL does
 * @param freeze pauses the whole process for this many nanoseconds
 */
public record ProcessFaults(Runnable kill, LongConsumer freeze) {}
