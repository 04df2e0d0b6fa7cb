/**
 * The master's log on Apache Ratis, which no other package uses. Ratis provides the order of
 * entries and terms, never time. Entries are applied by Ratis' single updater thread; everything
 * else is thread-safe.
 */
@NullMarked
package io.leasefs.master.log.ratis;

import org.jspecify.annotations.NullMarked;
