package io.leasefs.s3;

import java.nio.file.Path;

/** The PEM files with which the gateway serves HTTPS. */
public record HttpsCertificate(Path chain, Path key) {}
