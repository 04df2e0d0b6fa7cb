package io.leasefs.master.gc;

import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerId;

/** One disk of one chunkserver. */
record ServerDisk(ServerId server, DiskId disk) {}
