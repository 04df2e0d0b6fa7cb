/**
 * The workloads that {@code leasefs torture} runs beside its record appends.
 *
 * <p>{@link io.leasefs.tools.torture.WorkloadMix} runs each {@code Workload} on its own thread. A
 * workload makes its changes through a {@code CheckedDirectory}, which compares every reply and the
 * resulting files with a {@code Model}. The model and the other checks do no I/O.
 *
 * <p>To add a workload, implement {@code Workload} and list it in {@code WorkloadMix}. Each of its
 * steps is then scheduled, counted and required to run.
 */
@NullMarked
package io.leasefs.tools.torture;

import org.jspecify.annotations.NullMarked;
