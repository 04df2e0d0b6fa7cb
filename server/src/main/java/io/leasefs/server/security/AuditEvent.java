package io.leasefs.server.security;

import io.leasefs.common.security.Identity;
import java.util.Map;
import java.util.Optional;

/**
 * A change or a refusal, for the audit log.
 *
 * @param caller empty if it could not be identified
 * @param address the caller's network address
 * @param action the RPC or HTTP route
 * @param request its arguments, without file data or secrets
 * @param result {@code OK} or an error code
 * @param reason the error message, or empty
 */
public record AuditEvent(
    Optional<Identity> caller,
    String address,
    String action,
    Map<String, ?> request,
    String result,
    String reason) {}
